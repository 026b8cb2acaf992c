package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"

	"namesrv/test/system/harness"
)

// pack writes the data directories of a stopped cluster in the folder dir to an archive. It compresses the archive
// twice. A log that has led to snapshots consists mostly of equal bytes, and gzip shrinks these only to a thousandth.
func pack(path, dir string, c *harness.Cluster) error {
	args := []string{"-czf", "-", "-C", dir, "--owner=0", "--group=0", "--numeric-owner"}
	for _, n := range c.Nodes {
		args = append(args, n.ID+"/data")
	}
	archive, err := exec.Command("tar", args...).Output()
	if err != nil {
		return fmt.Errorf("tar: %w", err)
	}
	return writeGzip(path, archive)
}

func writeGzip(path string, data []byte) error {
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		return err
	}
	_, err = w.Write(data)
	if err := errors.Join(err, w.Close()); err != nil {
		return err
	}
	return os.WriteFile(path, packed.Bytes(), 0o644)
}

func readGzip(path string) ([]byte, error) {
	packed, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}
