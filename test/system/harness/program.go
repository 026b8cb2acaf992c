package harness

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// WriteProgram creates an executable file in a new folder and returns its path. Unlike a file from os.WriteFile, it can
// run at once, even while other tests start processes.
func WriteProgram(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := writeProgram(path, content); err != nil {
		t.Fatal(err)
	}
	return path
}

// writeProgram lets no process start while the file is open. A child would hold the descriptor between its fork and its
// exec, and during that time Linux refuses to run the file with "text file busy" (golang/go#22315).
func writeProgram(path, content string) error {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(path, []byte(content), 0o755)
}
