package cluster

import (
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/util/sanitize"
)

func TestRaftLinesFollowTheLevel(t *testing.T) {
	var out strings.Builder
	root := sanitize.NewLogger(hclog.LoggerOptions{Output: &out, Level: hclog.Info})
	log := raftLogger(root.Named("cluster"), "raft").With("id", 1)
	log.Error("hidden")
	root.SetLevel(hclog.Debug)
	log.Debug("shown")
	root.SetLevel(hclog.Warn)
	log.Warn("hidden")
	if got := out.String(); !strings.Contains(got, "cluster.raft: shown") || strings.Contains(got, "hidden") {
		t.Errorf("logged %q", got)
	}
}
