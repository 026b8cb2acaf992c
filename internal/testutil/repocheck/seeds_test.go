package repocheck

import (
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

// Without package seed, rapid draws a fresh seed for each run, so a test can fail in a clone that nobody has changed.
func TestPropertyTestsAreSeeded(t *testing.T) {
	usesRapid, isSeeded := map[string]bool{}, map[string]bool{}
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		dir, text := filepath.Dir(path), textOf(t, path)
		usesRapid[dir] = usesRapid[dir] || strings.Contains(text, "\"pgregory.net/rapid\"")
		isSeeded[dir] = isSeeded[dir] || strings.Contains(text, "/internal/testutil/seed\"")
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for dir, needsSeed := range usesRapid {
		if needsSeed && !isSeeded[dir] {
			t.Errorf("%s has property tests, so one of its test files must import internal/testutil/seed", dir)
		}
	}
}
