package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"time"

	"namesrv/format1"
	"namesrv/fsm"
	"namesrv/internal/files"
)

// maxBackup is the size of the largest backup file that commands read, in bytes. A server does not
// accept a larger one.
const maxBackup = 1 << 30

// errNoBackup means that a file is not a valid backup.
var errNoBackup = errors.New("no backup that could be used")

// backup is a backup file that was read and checked. Package fsm defines the format. The commands "namesrv snapshot save"
// and "namesrv snapshot inspect" print the exported fields as JSON.
type backup struct {
	File         string    `json:"file"`
	Cluster      string    `json:"cluster"` // UUID of the cluster
	Index        uint64    `json:"index"`   // the backup includes all log entries up to this index
	Saved        time.Time `json:"saved"`   // time of the backup, by the clock of the peer that created it
	Program      string    `json:"program"` // program version of the peer that created the backup
	Size         int       `json:"size"`    // size of the backup file in bytes
	Topics       int       `json:"topics"`
	QueueEntries int       `json:"queue_entries"` // number of pairs of topic and broker name
	Brokers      int       `json:"brokers"`
	Addresses    int       `json:"addresses"`
	Namespaces   int       `json:"namespaces"`
	Digest       string    `json:"digest"` // hash of the content; it is equal for two clusters with the same data

	data []byte // complete content of the backup file
	keys int    // number of KV entries
}

// writeBackup checks a backup and writes it to a file atomically.
func writeBackup(path string, data []byte) (*backup, error) {
	b, err := parseBackup(path, data)
	if err != nil {
		return nil, err
	}
	if err := files.Replace(path, data, 0o600); err != nil {
		return nil, fmt.Errorf("write the backup: %w", err)
	}
	return b, nil
}

// readBackup reads a backup file and checks all of its content.
func readBackup(path string) (*backup, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	r := bufio.NewReaderSize(file, fsm.MaxHeader)
	begin, err := r.Peek(fsm.MaxHeader)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	// Check the header before reading the rest of the file. Otherwise, the program would read much useless data if the
	// user names an endless device such as /dev/zero.
	if _, err := fsm.ReadOrigin(bytes.NewReader(begin)); err != nil && !format1.IsBackup(begin) {
		return nil, fmt.Errorf("%s: %w: %w", path, errNoBackup, err)
	}
	data, err := files.ReadAll(r, maxBackup)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", path, errNoBackup, err)
	}
	b, err := parseBackup(path, data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return b, nil
}

func parseBackup(path string, file []byte) (*backup, error) {
	data, err := format1.UpgradeBackup(file, fsm.DefaultOptions())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoBackup, err)
	}
	tables, from, err := fsm.ReadBackup(data, math.MaxInt64)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoBackup, err)
	}
	counts := tables.Counts()
	b := &backup{File: path, Cluster: from.Cluster, Index: from.Index, Saved: time.Unix(from.Saved, 0).UTC(), Program: from.Program,
		Size: len(file), data: file, Topics: counts.Topics, QueueEntries: counts.QueueEntries, Brokers: counts.Brokers,
		Addresses: counts.Addresses, Namespaces: counts.Namespaces}
	for namespace := range tables.Namespaces() {
		b.keys += namespace.Len()
	}
	b.Digest, err = tables.Digest()
	return b, err
}
