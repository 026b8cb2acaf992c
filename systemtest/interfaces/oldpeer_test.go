//go:build system || long

package main

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/systemtest/harness"
)

const oldPeerWords = "runs an old release (data format 1)"

func prepareOld(t *testing.T, id string, flags ...string) *harness.Node {
	t.Helper()
	n := harness.PrepareNode(t, id, flags...)
	n.SetBinary(harness.ReleaseBinary(t, harness.Format1))
	return n
}

func awaitLog(t *testing.T, n *harness.Node, text string) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, "the log of "+n.ID, func() error { return harness.Contains([]byte(harness.Log(t, n)), text) })
}

// certificateFlags returns the flags for TLS between peers on this machine.
func certificateFlags(t *testing.T) []string {
	t.Helper()
	dir := t.TempDir()
	for _, args := range [][]string{{"tls", "ca"}, {"tls", "cert", "peer", "--host", "127.0.0.1"}} {
		if code, _, stderr := harness.Run(t, append(args, "--dir", dir)...); code != 0 {
			t.Fatal(stderr)
		}
	}
	return []string{"--peer-ca", filepath.Join(dir, "ca.pem"), "--peer-cert", filepath.Join(dir, "peer.pem"), "--peer-key", filepath.Join(dir, "peer-key.pem")}
}

// TestOldPeerIsNamed promises that operators learn why a peer of format 1 and a present one cannot connect, whichever
// of the two dials, and that repeated attempts do not fill the log.
func TestOldPeerIsNamed(t *testing.T) {
	harness.Parallel(t)
	certificates := certificateFlags(t)
	for name, flags := range map[string]struct{ old, present []string }{
		"without TLS":       {},
		"with a new secret": {present: harness.SecretFlags(t)},
		"with certificates": {certificates, certificates},
	} {
		t.Run(name, func(t *testing.T) {
			old := prepareOld(t, "old", flags.old...)
			harness.Start(t, old)
			present := harness.StartNode(t, "new", flags.present...)
			harness.AwaitReady(t, old, present)
			for range 3 {
				harness.FailingCommand(t, present, 1, []string{old.Peer, oldPeerWords, "docs/upgrade.md"}, "cluster", "join", "old", old.Peer)
				out, err := exec.Command(harness.ReleaseBinary(t, harness.Format1), "cluster", "join", "new", present.Peer, "--admin", "http://"+old.Admin).CombinedOutput()
				if err == nil {
					t.Fatalf("the old peer has admitted the new one: %s", out)
				}
				harness.CheckWords(t, string(out), "newer release", "docs/upgrade.md")
			}
			for _, message := range []string{"a peer cannot be reached", "refused a connection to the peer port"} {
				awaitLog(t, present, message)
				count := 0
				for line := range strings.Lines(harness.Log(t, present)) {
					if strings.Contains(line, message) && strings.Contains(line, oldPeerWords) {
						count++
					}
				}
				if count != 1 {
					t.Errorf("%d lines %q about the old peer, want 1", count, message)
				}
			}
		})
	}
}

func TestOldFounderIsNamed(t *testing.T) {
	harness.Parallel(t)
	old, present := prepareOld(t, "old"), harness.PrepareNode(t, "new")
	third := harness.PrepareNode(t, "absent")
	for _, n := range []*harness.Node{old, present} {
		n.AddFlags("--bootstrap-expect", "3", "--join", old.Peer+","+present.Peer+","+third.Peer)
		harness.Launch(t, n)
	}
	awaitLog(t, present, "peer "+old.Peer+" "+oldPeerWords)
}

// TestOtherServersAreNoOldPeers promises that only a real old peer is called one, although other servers also hang up.
func TestOtherServersAreNoOldPeers(t *testing.T) {
	harness.Parallel(t)
	present, secret := harness.StartNode(t, "n1"), harness.StartNewcomer(t, "n2", harness.SecretFlags(t)...)
	web := httptest.NewUnstartedServer(http.NotFoundHandler())
	web.Config.ReadTimeout = 100 * time.Millisecond
	web.Start()
	t.Cleanup(web.Close)
	old := prepareOld(t, "old")
	harness.Start(t, old)
	for _, addr := range []string{secret.Peer, old.Client, web.Listener.Addr().String()} {
		if code, _, stderr := harness.Command(t, present, "cluster", "join", "n2", addr); code != 1 || strings.Contains(stderr, oldPeerWords) {
			t.Errorf("join of %s: exit code %d: %s", addr, code, stderr)
		}
	}
	for _, n := range []*harness.Node{present, secret} {
		if err := harness.Lacks([]byte(harness.Log(t, n)), oldPeerWords); err != nil {
			t.Error(err)
		}
	}
}
