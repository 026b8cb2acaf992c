package main

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/systemtest/harness"
)

const oldPeerText = "runs a release of format 1"

// TestOldNamesWork promises that the names of format 1 do what their replacements do.
func TestOldNamesWork(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1", "-c", harness.WriteFile(t, "namesrv.properties", ""))
	harness.AwaitReady(t, n)
	file := filepath.Join(t.TempDir(), "backup")
	harness.MustCommand(t, n, "snapshot", "save", file)
	status, answer, err := send(t.Context(), http.MethodPut, "http://"+n.Admin+"/v1/snapshot?force=true&id=first", []byte(read(t, file)))
	if err != nil || status != http.StatusOK {
		t.Fatalf("restore: %d %s, %v", status, answer, err)
	}
	harness.CheckWords(t, string(answer), `"first"`)
	harness.CheckWords(t, harness.MustCommand(t, n, "snapshot", "status", "-o", "json"), `"restored": "first"`, `"running": ""`)

	harness.CheckWords(t, harness.MustCommand(t, n, "config", "set", "listenPort=9999", "-o", "json"), `"note": "the server was started with --listen`)

	old, now := harness.Metric(t, n, "namesrv_expiry_held_total"), harness.Metric(t, n, "namesrv_expiry_postponed_total")
	if old != now {
		t.Errorf("the old name has the value %v, and the new name %v", old, now)
	}

	newcomer := harness.StartNewcomer(t, "n2")
	harness.CheckWords(t, harness.MustCommand(t, n, "cluster", "join", "n2", newcomer.Peer, "--wait", "0"), "becomes a voter when")
}

// TestOldPeerIsNamed promises that a peer explains why it cannot connect with a peer of format 1, whichever dials.
func TestOldPeerIsNamed(t *testing.T) {
	harness.Parallel(t)
	old := harness.PrepareNode(t, "old")
	old.SetBinary(harness.ReleaseBinary(t, harness.Format1))
	harness.Start(t, old)
	dialling, dialled := harness.StartNode(t, "n1"), harness.StartNewcomer(t, "n2")
	harness.AwaitReady(t, old, dialling)

	for _, noPeer := range []string{old.Admin, old.Client} {
		if code, _, stderr := harness.Command(t, dialling, "cluster", "join", "old", noPeer); code == 0 || strings.Contains(stderr, oldPeerText) {
			t.Errorf("join of %s, which is no peer port: exit code %d, %s", noPeer, code, stderr)
		}
	}
	for range 2 {
		harness.FailingCommand(t, dialling, 1, []string{oldPeerText, "docs/upgrade.md"}, "cluster", "join", "old", old.Peer)
		if code, _, _ := harness.Command(t, old, "cluster", "join", "n2", dialled.Peer); code == 0 {
			t.Fatal("the old peer has admitted a new one")
		}
	}
	for _, n := range []*harness.Node{dialling, dialled} {
		harness.Eventually(t, 10*time.Second, n.ID+" warns once", func() error {
			if count := strings.Count(harness.Log(t, n), "a peer of an earlier release cannot connect"); count != 1 {
				return fmt.Errorf("%d warnings", count)
			}
			return nil
		})
	}
}
