//go:build system || long

package access

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// runBlockOfPage runs one of the shell blocks under "Enable access control" in docs/access.md, and returns its output.
func runBlockOfPage(t *testing.T, at *harness.Node, tokenFile, dir string, block int) string {
	t.Helper()
	blocks := harness.PageBlocks(t, "access.md#Enable access control", "sh")
	if block >= len(blocks) {
		t.Fatalf("the section has only %d shell blocks", len(blocks))
	}
	shell := exec.CommandContext(harness.Context(t, time.Minute), "sh", "-ec", "namesrv() { \"$0\" \"$@\"; }\n"+blocks[block].Text, harness.Binary(t))
	shell.Dir, shell.Env = dir, append(os.Environ(), "NAMESRV_ADMIN=http://"+at.Admin, "NAMESRV_TOKEN_FILE="+tokenFile)
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", blocks[block].Text, err, out)
	}
	return string(out)
}
