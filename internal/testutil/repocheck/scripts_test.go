package repocheck

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// With pipefail, a pipe into "grep -q" fails now and then although it has found the text.
func TestScriptsReadTheirPipesToTheEnd(t *testing.T) {
	stopsEarly := regexp.MustCompile(`.*[^|]\| *grep +-[a-zA-Z]*[qm].*`)
	var paths []string
	for _, pattern := range []string{"scripts/*", "test/lab/*", "test/shell/*", "test/shell/*/*"} {
		matches, _ := filepath.Glob(pattern)
		if len(matches) == 0 {
			t.Fatalf("no script matches %s", pattern)
		}
		paths = append(paths, matches...)
	}
	for _, path := range paths {
		text, _ := os.ReadFile(path) // a folder has no text
		for _, line := range stopsEarly.FindAll(text, -1) {
			t.Errorf("%s: use the function contains of scripts/lib.sh in: %s", path, line)
		}
	}
}
