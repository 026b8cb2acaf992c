//go:build system || long

package faults

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestReadyIsolated promises that /readyz?alone=ok keeps a peer in service after the loss of the majority, unless it
// refuses routes or has not caught up since its start.
func TestReadyIsolated(t *testing.T) {
	harness.Parallel(t)
	for mode, want := range map[string]int{"default": http.StatusOK, "refuse": http.StatusServiceUnavailable} {
		t.Run(mode, func(t *testing.T) {
			c := harness.PrepareCluster(t)
			last := c.Nodes[0]
			if mode == "refuse" {
				last.AddFlags("--on-no-leader", mode)
			}
			harness.StartAll(t, c)
			harness.AwaitReady(t, c.Nodes...)
			c.Nodes[1].Kill()
			c.Nodes[2].Kill()
			checkReadyIsolated(t, last, want)
			if want == http.StatusOK {
				last.Kill()
				harness.Launch(t, last)
				checkReadyIsolated(t, last, http.StatusServiceUnavailable)
			}
		})
	}
}

// TestNotReadyIsolatedBesideALeader promises that a peer with a full disk leaves the service while the others work, and
// returns when they lose their leader.
func TestNotReadyIsolatedBesideALeader(t *testing.T) {
	harness.Parallel(t)
	c := harness.PrepareCluster(t)
	odd := c.Nodes[0]
	disk := harness.MountDisk(t, odd, 64)
	harness.StartAll(t, c)
	harness.AwaitReady(t, c.Nodes...)
	harness.MakeLeader(t, c, c.Nodes[1])
	if _, err := disk.Fill(); err != nil {
		t.Fatal(err)
	}
	if err := harness.OutgrowLog(harness.Context(t, time.Minute), c.Nodes[1], 1); err != nil {
		t.Fatal(err)
	}
	checkReadyIsolated(t, odd, http.StatusServiceUnavailable)
	c.Nodes[1].Kill()
	checkReadyIsolated(t, odd, http.StatusOK)
}

// checkReadyIsolated waits until a peer is isolated, and then checks both forms of /readyz.
func checkReadyIsolated(t *testing.T, n *harness.Node, want int) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, n.ID+" is alone", func() error {
		if isolated, err := n.Metric(t.Context(), "namesrv_alone"); isolated != 1 {
			return fmt.Errorf("namesrv_alone is %v: %v", isolated, err)
		}
		return nil
	})
	for path, want := range map[string]int{"/readyz": http.StatusServiceUnavailable, "/readyz?alone=ok": want} {
		response, err := (&http.Client{Timeout: 5 * time.Second}).Get("http://" + n.Admin + path)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("%s at %s: status %d, want %d", path, n.ID, response.StatusCode, want)
		}
	}
}
