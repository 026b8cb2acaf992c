//go:build unix

package config

import (
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/util/hostport"
)

// TestInitialPeerIsValidWithoutItsDisk promises that a hung data directory does not stop a peer before it can log
// anything. Like a file on a hung disk, a named pipe blocks whoever opens it.
func TestInitialPeerIsValidWithoutItsDisk(t *testing.T) {
	own := hostport.Addr{Host: "n1", Port: 9875}
	c := Config{
		DataDir: t.TempDir(), BootstrapExpect: 2, PeerAdvertise: own, Join: []hostport.Addr{own, {Host: "n2", Port: 9875}},
	}
	if err := syscall.Mkfifo(filepath.Join(c.DataDir, "identity.json"), 0o600); err != nil {
		t.Fatal(err)
	}
	result := make(chan error, 1)
	go func() { result <- c.validateCluster() }()
	select {
	case err := <-result:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(time.Minute):
		t.Error("the validation waits for the data directory")
	}
}
