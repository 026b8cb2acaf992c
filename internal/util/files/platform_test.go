package files

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// These tests pass trivially on Unix. Each covers a difference of Windows.

func TestReplaceAFileThatIsBeingRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, []byte("old"), 0o600))
	synctest.Test(t, func(t *testing.T) {
		reader, err := os.Open(path)
		must(t, err)
		defer reader.Close()
		defer time.AfterFunc(time.Second, func() { reader.Close() }).Stop()
		must(t, Replace(path, []byte("new"), 0o600))
	})
	if text, err := os.ReadFile(path); string(text) != "new" {
		t.Errorf("read %q: %v", text, err)
	}
}

// Sync ignores a refusal, so it would succeed even if it never synced anything.
func TestSyncIsNotRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, nil, 0o600))
	f, err := openForSync(path)
	must(t, err)
	must(t, errors.Join(f.Sync(), f.Close()))
}

func TestTryLock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	first, err := os.Create(path)
	must(t, err)
	second, err := os.Open(path)
	must(t, err)
	defer second.Close()
	must(t, TryLock(first))
	if err := TryLock(second); !errors.Is(err, ErrLocked) {
		t.Errorf("the second lock returned %v", err)
	}
	must(t, first.Close())
	must(t, TryLock(second))
}
