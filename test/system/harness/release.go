package harness

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

// The release from which a rolling upgrade must work.
const (
	PreviousVersion = "1.10.0"
	PreviousCommit  = "9a6badaa"
)

// ReleaseBinary returns the path of the name server of an earlier release. See [BuildRelease].
func ReleaseBinary(t *testing.T, commit string) string {
	t.Helper()
	path, err := BuildRelease(commit)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// BuildRelease compiles the name server of a commit in the Git history, and returns the path of the binary. The binary
// stays in the cache folder.
func BuildRelease(commit string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), buildTimeout)
	defer cancel()
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}
	hash, err := exec.CommandContext(ctx, "git", "-C", root, "rev-parse", "--verify", commit+"^{commit}").Output()
	if err != nil {
		return "", fmt.Errorf("the Git history lacks release %s; in a shallow clone, run git fetch --unshallow: %w", commit, err)
	}
	commit = string(hash[:12])
	dir, unlock, err := rocketmq.LockCached(ctx, "release-"+commit)
	if err != nil {
		return "", err
	}
	defer unlock()
	path := filepath.Join(dir, "namesrv")
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	source, err := os.MkdirTemp("", "namesrv-release-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(source)
	for _, words := range [][]string{
		{"git", "-C", root, "archive", "--output", filepath.Join(source, "source.tar"), commit},
		{"tar", "-xf", "source.tar"},
		{"go", "build", "-buildvcs=false", "-o", path + ".new", "./cmd/namesrv"},
	} {
		cmd := exec.CommandContext(ctx, words[0], words[1:]...)
		cmd.Dir, cmd.Env = source, append(os.Environ(), "CGO_ENABLED=0", "GOMEMLIMIT=off")
		if out, err := cmd.CombinedOutput(); err != nil {
			return "", fmt.Errorf("build release %s: %s: %w\n%s", commit, words[0], err, out)
		}
	}
	return path, os.Rename(path+".new", path)
}
