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

// TestCheckAsAnotherUser runs "server --check" as a user who may write to the data directory, but not to its files.
// That is an error only if this user has run the server.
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
	const prepare = `cp "$1" namesrv && cp -a "$2" data && chmod 755 . && chmod 777 data`
	copying := exec.Command("sh", "-c", prepare, "sh", harness.Binary(t), n.DataDir())
	copying.Dir = shared
	if out, err := copying.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}

	const nobody = 65534
	data := filepath.Join(shared, "data")
	check := func() ([]byte, error) {
		cmd := exec.Command(filepath.Join(shared, "namesrv"), "server", "--check", "--data-dir", data)
		cmd.Dir, cmd.Env = shared, []string{"HOME=" + shared}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
		return cmd.CombinedOutput()
	}
	out, err := check()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	harness.CheckWords(t, string(out), "would not start as this user", "chown")

	if err := os.Chown(filepath.Join(data, "identity.json"), nobody, nobody); err != nil {
		t.Fatal(err)
	}
	if out, err := check(); err == nil {
		t.Errorf("the check passes, although the server's user cannot open raft.db: %s", out)
	}
}
