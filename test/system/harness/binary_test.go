//go:build system || long

package harness

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestCachedResultsDependOnTheServer runs itself the way "go test" does, and reads the list of inputs that Go's test
// cache would use as its key.
func TestCachedResultsDependOnTheServer(t *testing.T) {
	const childEnv = "NAMESRV_TEST_ONLY_BUILD"
	if os.Getenv(childEnv) != "" {
		Binary(t)
		return
	}
	inputs := filepath.Join(t.TempDir(), "inputs")
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$", "-test.testlogfile="+inputs)
	child.Env = append(os.Environ(), childEnv+"=1")
	if out, err := child.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	log, err := os.ReadFile(inputs)
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"cmd/namesrv", "fsm", "web/templates"} {
		if !strings.Contains(string(log), "/"+dir+"\n") {
			t.Errorf("a change in %s would not invalidate a cached test result", dir)
		}
	}
}
