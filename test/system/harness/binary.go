package harness

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// buildTimeout is the time limit for building the name server. It is long because other test packages may build at the
// same time.
const buildTimeout = 10 * time.Minute

// Binary returns the path of the name server under test. See [Build].
func Binary(t *testing.T) string {
	t.Helper()
	path, err := Build()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Build compiles the name server of this source tree and returns the path of the binary. The binary stays in the cache
// folder, so that all test packages can use it.
var Build = sync.OnceValues(func() (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), buildTimeout)
	defer cancel()
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}
	if err := dependOnSources(root); err != nil {
		return "", err
	}
	tree := fnv.New64a()
	tree.Write([]byte(root)) // the folder name contains a hash of the source tree's path, because two copies of the source tree must not share a binary
	dir, unlock, err := rocketmq.LockCached(ctx, fmt.Sprintf("build-%x", tree.Sum64()))
	if err != nil {
		return "", err
	}
	defer unlock()
	// The binary must have the name namesrv, because some tests run it by this name.
	path := filepath.Join(dir, "namesrv")
	if runtime.GOOS == "windows" {
		path += ".exe"
	}
	// "go build" does nothing if the binary is up to date.
	cmd := exec.CommandContext(ctx, "go", "build", "-o", path, "./cmd/namesrv")
	cmd.Dir = root
	// Build without cgo, like the releases. Unset GOMEMLIMIT, because some tests set it to limit the memory of the
	// name server, and the compiler needs more.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOMEMLIMIT=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the binary: %w\n%s", err, out)
	}
	return path, nil
})

// dependOnSources makes a cached test result depend on the source tree. Go's test cache tracks only the files that the
// test process itself opens, not those that "go build" reads, so it would report a stale pass for a changed server.
// Listing a directory records the size and modification time of each file in it.
func dependOnSources(root string) error {
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && path != root && strings.HasPrefix(entry.Name(), ".") {
			return filepath.SkipDir
		}
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			return nil // not a source of the build, for example the data of a running trial cluster
		}
		return err
	})
}

// moduleRoot returns the closest folder with a go.mod, from the working directory upwards.
func moduleRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
		parent := filepath.Dir(dir)
		if parent == dir {
			return "", errors.New("no go.mod above the working directory")
		}
		dir = parent
	}
}

// NewSecret creates a file in dir with a secret that the peers of a cluster share, and returns its path.
func NewSecret(binary, dir string) (string, error) {
	file := filepath.Join(dir, "peer.secret")
	if out, err := exec.Command(binary, "cluster", "secret", file).CombinedOutput(); err != nil {
		return "", fmt.Errorf("namesrv cluster secret: %w: %s", err, out)
	}
	return file, nil
}
