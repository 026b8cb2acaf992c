package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// writeOverlay writes edited copies of the toolchain's files to dir, and returns the value for "go test -overlay".
func writeOverlay(dir, goroot string, edits []edit) (string, error) {
	copies := make(map[string]string) // by the path of the original
	for _, e := range edits {
		original := filepath.Join(goroot, "src", e.file)
		source, isEdited := copies[original]
		if !isEdited {
			source = original
			copies[original] = filepath.Join(dir, strings.ReplaceAll(e.file, "/", "_"))
		}
		if err := e.apply(source, copies[original]); err != nil {
			return "", err
		}
	}
	overlay, err := json.Marshal(map[string]any{"Replace": copies})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, overlay, 0o600)
}

func (e edit) apply(source, target string) error {
	text, err := os.ReadFile(source)
	if err != nil {
		return err
	}
	if found := strings.Count(string(text), e.old); found != e.count {
		const format = "%s contains %q %d times instead of %d; update test/simulator/simulate/edits.go for this Go version"
		return fmt.Errorf(format, e.file, e.old, found, e.count)
	}
	return os.WriteFile(target, []byte(strings.ReplaceAll(string(text), e.old, e.new)), 0o600)
}
