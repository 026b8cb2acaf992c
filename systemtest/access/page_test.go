//go:build system || long

package access

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/systemtest/harness"
)

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")

// runBlockOfPage runs one of the shell blocks under "Enable access control" in docs/access.md, and returns its output.
func runBlockOfPage(t *testing.T, at *harness.Node, dir string, block int) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/access.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "## Enable access control")
	blocks := shellBlock.FindAllStringSubmatch(section, -1)
	if block >= len(blocks) {
		t.Fatalf("the section has only %d shell blocks", len(blocks))
	}
	shell := exec.CommandContext(harness.Context(t, time.Minute), "sh", "-ec", "namesrv() { \"$0\" \"$@\"; }\n"+blocks[block][1], harness.Binary(t))
	shell.Dir, shell.Env = dir, append(os.Environ(), "NAMESRV_ADMIN=http://"+at.Admin)
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", blocks[block][1], err, out)
	}
	return string(out)
}
