package server

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"time"

	"namesrv/internal/kvfile"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/settings"
	"namesrv/internal/util/files"
	"namesrv/internal/util/properties"
)

// The Apache NameServer reads its configuration and KV files at every start. Here, they only seed the replicated data,
// which can change in other ways afterwards. So each start records what the files contained, and the next one can tell
// an edit from a value that is merely out of date.

const (
	inputsFile = "last-start.json"

	// recordTimeout is how long the start waits for the record to be written. A hung disk must not keep clients out.
	recordTimeout = 500 * time.Millisecond
)

// startupInputs is the content of inputsFile.
type startupInputs struct {
	Settings map[string]string `json:"settings"`                 // the cluster-wide values in the -c file
	KVFile   string            `json:"kv_file_sha256,omitempty"` // "" if there was no such file
}

// readInputs returns nil if there is no usable record.
func readInputs(dir string) *startupInputs {
	var last *startupInputs
	text, err := files.Read(filepath.Join(dir, inputsFile), properties.MaxSize)
	if err != nil || json.Unmarshal(text, &last) != nil {
		return nil
	}
	return last
}

// handleEdits applies or reports what was edited since the last start, and records the files for the next one.
func (p *runningPeer) handleEdits(ctx context.Context) {
	next := startupInputs{Settings: p.fileSettings}
	if last := p.lastInputs; last != nil {
		next.KVFile = last.KVFile
		if hasNoFile := p.cfg.ConfigFile == "" && len(p.fileSettings) == 0; hasNoFile {
			next.Settings = last.Settings // otherwise, every line would count as added when the file is given again
		} else {
			p.reportRemovedSettings(last.Settings)
		}
		if err := p.applyEditedSettings(ctx, last.Settings); err != nil {
			p.cfg.Logger.Error("failed to apply the edited -c file: restart this server, or run namesrv config set",
				"error", err)
			next.Settings = last.Settings // so that the next start tries again
		}
	}
	done := make(chan struct{})
	go func() { defer close(done); p.recordInputs(next) }()
	select {
	case <-done:
	case <-time.After(recordTimeout):
	}
}

// applyEditedSettings does nothing in a cluster of several peers, whose files may disagree: reportSettings warns instead.
func (p *runningPeer) applyEditedSettings(ctx context.Context, last map[string]string) error {
	edited := maps.Clone(p.fileSettings)
	maps.DeleteFunc(edited, func(name, value string) bool { return last[name] == value })
	if len(edited) == 0 || len(p.node.MemberIDs()) != 1 {
		return nil
	}
	ctx, cancel := context.WithTimeout(store.WithClient(ctx, "", "the -c file"), apiTimeout)
	defer cancel()
	if err := p.service.UpdateConfig(ctx, edited); err != nil {
		return err
	}
	p.cfg.Logger.Info("applied the edited settings in the -c file", "settings", edited)
	return nil
}

func (p *runningPeer) reportRemovedSettings(last map[string]string) {
	options := p.tables.State().Settings()
	for name := range last {
		_, isInFile := p.fileSettings[name]
		key, _ := settings.Lookup(name)
		if value, isKnown := options.Get(name); isKnown && !isInFile && value != key.Default {
			p.cfg.Logger.Warn("a setting was removed from the -c file, but keeps its value", "name", name, "value", value,
				"advice", fmt.Sprintf("to reset it, run: namesrv config set %s=%s", name, key.Default))
		}
	}
}

// recordInputs saves the settings before it reads the KV file, which may be on a share that hangs.
func (p *runningPeer) recordInputs(next startupInputs) {
	if p.lastInputs == nil || !maps.Equal(p.lastInputs.Settings, next.Settings) {
		p.writeInputs(next)
	}
	path := p.cfg.Settings.Text(settings.KVConfigPath)
	digest := digestOf(path)
	if digest == "" || digest == next.KVFile {
		return
	}
	if p.lastInputs != nil {
		p.cfg.Logger.Warn("ignoring the edited KV config file, because only a new cluster imports it; "+
			"to load it, run: namesrv kv import", "file", path)
	}
	next.KVFile = digest
	p.writeInputs(next)
}

func (p *runningPeer) writeInputs(next startupInputs) {
	text, _ := json.Marshal(next) // strings always encode
	path := filepath.Join(p.cfg.DataDir, inputsFile)
	if err := p.cfg.Disk.Write(func() error { return files.Replace(path, append(text, '\n'), 0o600) }); err != nil {
		p.cfg.Logger.Warn("failed to record the -c file, so the next start may miss or repeat an edit", "error", err)
	}
}

// digestOf returns "" unless path is a readable regular file. Opening a pipe could block forever.
func digestOf(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	text, err := files.Read(path, kvfile.MaxBytes)
	if err != nil {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256(text))
}
