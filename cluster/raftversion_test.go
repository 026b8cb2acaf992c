package cluster

import (
	"os"
	"strings"
	"testing"
)

// TestVersionOfRaft keeps a routine update of the modules from changing a library whose inner order we rely on.
func TestVersionOfRaft(t *testing.T) {
	const checked = "github.com/hashicorp/raft v1.8.0\n"
	if modules, err := os.ReadFile("../go.mod"); err != nil || !strings.Contains(string(modules), checked) {
		t.Errorf("go.mod lacks %q (%v): check each row of \"Corrections of hashicorp/raft\" in cluster/DESIGN.md, then change this test", checked, err)
	}
}
