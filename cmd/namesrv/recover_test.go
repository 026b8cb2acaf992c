package main

import (
	"context"
	"encoding/json"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/cluster"
	"namesrv/cluster/recovery"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/shell"
)

type noRenewer struct{}

func (noRenewer) Renew([]string) []string { return nil }

// openMember starts a Raft cluster with a single member, which stores its data in the given folder.
func openMember(t *testing.T, dir string) *cluster.Node {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	node, err := cluster.Open(cluster.Config{
		NodeID: "n1", DataDir: dir, Listener: listener, Advertise: listener.Addr().String(), Single: true,
		Init: func(map[string]string) []byte { return fsm.Init(nil, nil, "", nil).Encode(fsm.Level) }, StateMachine: store.NewTables(), Renewer: noRenewer{},
		Lead:              func(ctx context.Context, _ cluster.Leadership) { <-ctx.Done() },
		HandlePeerMessage: func(context.Context, string, []byte) ([]byte, error) { return nil, nil },
		Profile:           cluster.LAN, Removed: func() {}, Advise: func(error) string { return "" },
		Fatal:  func(error) {},
		Logger: hclog.New(&hclog.LoggerOptions{Output: io.Discard}),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if err := node.Formed(ctx); err != nil {
		t.Fatal(err)
	}
	return node
}

func TestRecoverCommand(t *testing.T) {
	dir := t.TempDir()
	node := openMember(t, dir)
	runProgram(t, "recover", "--data-dir", dir, "--yes").oneLine(t, cliutil.ExitFailed, "in use", "stop the peer first", "nothing was changed")
	old := node.Status().UUID
	if err := node.Close(); err != nil {
		t.Fatal(err)
	}
	survey := runProgram(t, "recover", "--data-dir", dir)
	next := "namesrv recover --data-dir " + shell.Word(dir) + " --yes"
	if survey.code != cliutil.ExitDone || !strings.Contains(survey.stdout, "last term") || !strings.Contains(survey.stdout, next) {
		t.Errorf("without --yes: %+v", survey)
	}
	var done recovery.Inspection
	got := runProgram(t, "recover", "--data-dir", dir, "--yes", "-o", "json")
	if err := json.Unmarshal([]byte(got.stdout), &done); err != nil || got.code != cliutil.ExitDone || done.Cluster != old || done.NewCluster == "" || done.NewCluster == old {
		t.Fatalf("%+v, %v", got, err)
	}
	node = openMember(t, dir)
	if uuid := node.Status().UUID; uuid != done.NewCluster {
		t.Errorf("cluster %s, want %s", uuid, done.NewCluster)
	}
	node.Close()
	if got := runProgram(t, "recover", "--data-dir", dir, "--yes", "--peer-advertise", "ns1:9875"); got.code != cliutil.ExitDone || !strings.Contains(got.stdout, "namesrv cluster join ID PEER_ADDR") {
		t.Errorf("the next step: %+v", got)
	}
}

func TestRecoverCommandReportsALostLog(t *testing.T) {
	dir := t.TempDir()
	if err := openMember(t, dir).Close(); err != nil {
		t.Fatal(err)
	}
	const warning = "any writes after entry"
	got := runProgram(t, "recover", "--data-dir", dir, "--yes") // also writes a snapshot
	if got.code != cliutil.ExitDone || strings.Contains(got.stdout, warning) {
		t.Fatalf("with the log: %+v", got)
	}
	if err := os.Remove(filepath.Join(dir, "raft.db")); err != nil {
		t.Fatal(err)
	}
	for _, flags := range [][]string{nil, {"--yes"}} {
		got := runProgram(t, append([]string{"recover", "--data-dir", dir}, flags...)...)
		if got.code != cliutil.ExitDone || !strings.Contains(got.stdout, warning) {
			t.Errorf("%q: %+v", flags, got)
		}
	}
	openMember(t, dir).Close()
}

func TestRecoverCommandFails(t *testing.T) {
	runProgram(t, "recover").oneLine(t, cliutil.ExitUsage, "--data-dir is missing")
	runProgram(t, "recover", "--data-dir", t.TempDir(), "--yes").oneLine(t, cliutil.ExitFailed, "nothing to recover")
	runProgram(t, "recover", "--data-dir", t.TempDir(), "--peer-advertise", "0.0.0.0:1").oneLine(t, cliutil.ExitUsage, "--peer-advertise")
}
