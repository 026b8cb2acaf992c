//go:build system || long

package main

import (
	"net/http"
	"path/filepath"
	"testing"

	"namesrv/systemtest/harness"
)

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
	harness.CheckWords(t, harness.MustCommand(t, n, "cluster", "join", "n2", newcomer.Peer, "--wait", "0"), "will become a voter once")
}
