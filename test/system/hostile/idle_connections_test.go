//go:build system || long

package hostile

import (
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestIdleConnectionsUseUpFiles promises that a cluster can elect a leader and answer new clients even if attackers
// open more idle connections to each port than a peer has file descriptors.
func TestIdleConnectionsUseUpFiles(t *testing.T) {
	harness.Parallel(t)
	const maxFiles = 256
	c := startWithLimits(t, fmt.Sprint("ulimit -n ", maxFiles))
	leader, followers := harness.Leader(t, c)
	for _, n := range c.Nodes {
		for _, addr := range []string{n.Client, n.Peer, n.Admin} {
			for range 2 * maxFiles {
				harness.DialTCP(t, addr)
			}
		}
	}
	leader.Kill()
	harness.Leader(t, c, leader)
	for _, n := range followers {
		harness.Put(t, n.Client, n.ID, "value")
	}
}

// startWithLimits starts a cluster of three servers. A shell command sets the limits of each server before every start.
// Unlike t.Setenv, this also works in parallel tests.
func startWithLimits(t *testing.T, command string) *harness.Cluster {
	t.Helper()
	script := fmt.Sprintf("#!/bin/sh\n%s\nexec %s \"$@\"\n", command, harness.Binary(t))
	limited := harness.WriteProgram(t, "namesrv", script)
	c, err := harness.NewCluster(limited, t.TempDir(), 3)
	if err != nil {
		t.Fatal(err)
	}
	harness.CleanUp(t, c.Nodes...)
	harness.StartAll(t, c)
	return c
}

// TestConnectionsWithoutARequest promises that a server soon closes a connection if the client sends only a part of its
// first request or handshake. A client that has sent nothing may stay connected, because the RocketMQ proxy connects to
// all name servers and sends its requests to only one of them.
func TestConnectionsWithoutARequest(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1")
	quiet := harness.Dial(t, n.Client)
	harness.MustCall(t, quiet, rocketmq.ClusterInfo())
	silent := harness.Dial(t, n.Client)
	var waiting sync.WaitGroup
	for _, tt := range unfinished(n) {
		nc := harness.DialTCP(t, tt.addr)
		if _, err := nc.Write([]byte(tt.send)); err != nil {
			t.Fatal(err)
		}
		waiting.Go(func() {
			if err := awaitClosed(nc, 20*time.Second); err != nil {
				t.Errorf("%s: %v", tt.name, err)
			}
		})
	}
	waiting.Wait()
	harness.MustCall(t, quiet, rocketmq.ClusterInfo())
	harness.MustCall(t, silent, rocketmq.ClusterInfo())
}

// beginning is the first part of a handshake or request. The test never sends the rest.
type beginning struct{ name, addr, send string }

func unfinished(n *harness.Node) []beginning {
	return []beginning{
		{"half a TLS handshake", n.Client, "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03"},
		{"half a PROXY header", n.Client, "PROXY TCP4 10.0.0.1"},
		{"an announced frame", n.Client, string(frame(16*mib-4, 1*mib, "{"))},
		{"nothing, to the peer port", n.Peer, ""},
		{"half a handshake of a peer", n.Peer, "C\x00\x00\x10\x00"},
		{"half a frame header after the handshake of a peer", n.Peer, string(handshake) + "\x00\x00"},
		{"a frame without its end after the handshake of a peer", n.Peer, string(handshake) + string(peerMessage(1)[:22])},
		{"half an HTTP request", n.Admin, "GET /readyz HTTP/1.1\r\nHost"},
	}
}

// awaitClosed waits until the server closes the connection, and ignores all data before that.
func awaitClosed(nc net.Conn, limit time.Duration) error {
	_ = nc.SetReadDeadline(time.Now().Add(limit))
	for {
		if _, err := nc.Read(make([]byte, 1024)); errors.Is(err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("still open after %v", limit)
		} else if err != nil {
			return nil
		}
	}
}
