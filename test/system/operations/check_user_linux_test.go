//go:build system || long

package operations

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"namesrv/test/system/harness"
)

// TestCheckAsAnotherUser runs "server --check" as a user who may write to the data directory through its group, as on a
// container's volume, but not to the files of the previous user.
func TestCheckAsAnotherUser(t *testing.T) {
	if os.Geteuid() != 0 {
		harness.NeedFault(t, harness.ErrUnable)
	}
	n := harness.StartNode(t, "n1")
	n.Stop()
	shared, err := os.MkdirTemp("", "namesrv-check-") // the test's own directories are closed to other users
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(shared) })
	const prepare = `cp "$1" namesrv && cp -a "$2" data && chmod 755 . && chown 0:65534 data && chmod 2775 data`
	copying := exec.Command("sh", "-c", prepare, "sh", harness.Binary(t), n.DataDir())
	copying.Dir = shared
	if out, err := copying.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	const nobody = 65534
	check := exec.Command(filepath.Join(shared, "namesrv"), "server", "--check", "--data-dir", "data")
	check.Dir, check.Env = shared, []string{"HOME=" + shared}
	check.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	out, err := check.CombinedOutput()
	if err == nil {
		t.Errorf("the check passes, although the server cannot open raft.db: %s", out)
	}
	harness.CheckWords(t, string(out), "permission denied", "chown")
}
