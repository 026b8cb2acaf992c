package serve

import (
	"bytes"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
)

func TestOverriddenLinesAreReported(t *testing.T) {
	t.Setenv("NAMESRV_LOG_JSON", "false")
	t.Setenv("NAMESRV_RAFT_PROFILE", "")
	file := writeFile(t, "listenPort=1001\nbindAddress=127.0.0.1\nnodeId=a\nlogJson=true\nraftProfile=wan\nlogLevel=INFO\n"+
		"tls.server.keyPassword=hidden\n")
	var out, log bytes.Buffer
	app := &cli.App{Commands: []*cli.Command{Command("", "")}, Writer: &out, ErrWriter: &log}
	err := app.RunContext(t.Context(), []string{"namesrv", cliutil.ServerName, "-p", "-c", file, "--listen", "127.0.0.1:1002",
		"--node-id", "b", "--log-level", "info", "-D", "tls.server.keyPassword=other"})
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		"line 1: listenPort is ignored, because --listen overrides it",
		"line 3: nodeId is ignored, because --node-id or NAMESRV_NODE_ID overrides it",
		"line 4: logJson is ignored",
		"line 7: tls.server.keyPassword is ignored",
	}
	for _, line := range want {
		if !strings.Contains(log.String(), line) {
			t.Errorf("the log lacks %q", line)
		}
	}
	if strings.Count(log.String(), "is ignored") != len(want) || strings.Contains(log.String(), "hidden") {
		t.Errorf("want %d warnings without values:\n%s", len(want), &log)
	}
}
