//go:build system || long

package hostile

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestNewcomerMustBeJoined promises that a server with the flag --join gets no data and no vote until an operator
// joins it to the cluster. The server logs the command that the operator must run.
func TestNewcomerMustBeJoined(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	harness.MustCommand(t, c.Nodes[0], "kv", "put", "ns", "password", "hunter2")
	n4 := harness.StartNewcomer(t, "n4", "--join", c.Nodes[0].Peer+","+c.Nodes[1].Peer+","+c.Nodes[2].Peer)
	advice := "namesrv cluster join n4 " + n4.Peer
	if _, err := n4.Process().WaitLine(harness.Context(t, 10*time.Second), advice); err != nil {
		t.Fatal(err)
	}
	if code, stdout, _ := harness.Command(t, n4, "kv", "get", "ns", "password", "--timeout", "2s"); code == 0 || strings.Contains(stdout, "hunter2") {
		t.Errorf("the server has data of the cluster: %s", stdout)
	}
	harness.AwaitVoters(t, c.Nodes[0], c.Nodes...)
	harness.MustCommand(t, c.Nodes[0], strings.Fields(strings.TrimPrefix(advice, "namesrv "))...)
	harness.AwaitVoters(t, n4, append(c.Nodes, n4)...)
	harness.CheckWords(t, harness.MustCommand(t, n4, "kv", "get", "ns", "password"), "hunter2")
}

// handshake is the first data that a peer sends when it connects to another peer: the type of the connection, and a
// protobuf message with the protocol version.
var handshake = []byte{'C', 2, 0x08, 1}

// peerMessage encodes a message between peers. It consists of its length, ID, kind, deadline and content.
func peerMessage(kind byte) []byte {
	content := []byte{0x0a, 1, 'x'}
	b := binary.BigEndian.AppendUint32(nil, uint32(17+len(content)))
	b = binary.BigEndian.AppendUint64(b, 1)
	b = append(b, kind)
	return append(binary.BigEndian.AppendUint64(b, 1<<60), content...)
}

// responseSize sends data to the port that peers use for each other, and returns the size of the response in bytes. It uses
// TLS if a TLS configuration is given.
func responseSize(t *testing.T, addr string, conf *tls.Config, sent ...[]byte) int {
	t.Helper()
	conn, err := net.DialTimeout("tcp", addr, 10*time.Second)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
	if conf != nil {
		conn = tls.Client(conn, conf)
	}
	for _, part := range sent {
		if _, err := conn.Write(part); err != nil {
			break // the peer has closed the connection, but may have sent a response before
		}
	}
	if conf == nil {
		_ = conn.(*net.TCPConn).CloseWrite()
	}
	n, err := io.Copy(io.Discard, conn)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("%s keeps a connection without the secret open", addr)
	}
	return int(n)
}

// foreignTLS returns a TLS configuration that accepts any server, and has a client certificate from a certificate
// authority that the cluster does not use.
func foreignTLS(t *testing.T) *tls.Config {
	t.Helper()
	dir := t.TempDir()
	for _, args := range [][]string{{"tls", "ca", "--dir", dir}, {"tls", "cert", "x", "--dir", dir}} {
		if code, _, stderr := harness.Run(t, args...); code != 0 {
			t.Fatal(stderr)
		}
	}
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "x.pem"), filepath.Join(dir, "x-key.pem"))
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{pair}}
}

// TestPeerPortWithoutSecret promises that the port that peers use for each other sends no response to a client without
// the secret of the cluster, whatever kind of message the client sends.
func TestPeerPortWithoutSecret(t *testing.T) {
	harness.Parallel(t)
	open := harness.StartNode(t, "open") // a server that other hosts cannot reach needs no secret
	if responseSize(t, open.Peer, nil, handshake) == 0 {
		t.Fatal("a peer without a secret does not answer this handshake, so the test cannot show what a secret changes")
	}
	secret := harness.SecretFlags(t)
	c := harness.StartCluster(t, secret...)
	harness.Put(t, c.Nodes[0].Client, "key", "kept")
	// Without TLS, the response is a fixed text that asks for TLS, with its length and two tags.
	const plainRefusal = len("this peer requires TLS, with a secret or a certificate") + 5
	allowed := map[string]int{"without TLS": plainRefusal}
	for name, conf := range map[string]*tls.Config{"without TLS": nil, "with a foreign certificate": foreignTLS(t), "without a certificate": {InsecureSkipVerify: true}} {
		for kind := range byte(20) {
			for _, n := range c.Nodes {
				if got := responseSize(t, n.Peer, conf, handshake, peerMessage(kind)); got != allowed[name] {
					t.Errorf("%s, message kind %d: %s answered %d bytes, want %d", name, kind, n.ID, got, allowed[name])
				}
			}
		}
	}
	harness.AwaitVoters(t, c.Nodes[0], c.Nodes...)
	for _, n := range c.Nodes {
		harness.CheckKept(t, n, "key")
		if warnings := strings.Count(n.Process().Stderr(), "refused a connection to the peer port"); warnings != 1 {
			t.Errorf("%s logged %d warnings within a minute, want one", n.ID, warnings)
		}
	}
	t.Run("another server", func(t *testing.T) { joinWithoutSecret(t, c) })
}

// joinWithoutSecret tries to join two servers to the cluster: one without a secret, and one with a wrong secret.
func joinWithoutSecret(t *testing.T, c *harness.Cluster) {
	for name, flags := range map[string][]string{"without a secret": nil, "another secret": harness.SecretFlags(t)} {
		t.Run(name, func(t *testing.T) {
			n := harness.StartNewcomer(t, "n9", flags...)
			harness.FailingCommand(t, c.Nodes[0], 1, []string{n.Peer, "--peer-secret-file"}, "cluster", "join", n.ID, n.Peer)
			harness.CheckNotMember(t, n)
		})
	}
}

// TestOpenPeerPortNeedsASecret promises that a server without a secret does not start if other hosts can reach the
// port that peers use for each other. The error message names the missing flag.
func TestOpenPeerPortNeedsASecret(t *testing.T) {
	harness.Parallel(t)
	dir := t.TempDir()
	for name, flags := range map[string][]string{
		"a new cluster":      {"--bootstrap-expect", "3", "--join", "a:9875,b:9875,c:9875", "--peer-advertise", "a:9875"},
		"join a cluster":     {"--bootstrap-expect", "0", "--join", "a:9875"},
		"all IPv4 addresses": {"--peer-listen", "0.0.0.0:9875"},
		"all IPv6 addresses": {"--peer-listen", "[::]:9875"},
	} {
		code, _, stderr := harness.Run(t, append([]string{"server", "--data-dir", filepath.Join(dir, "data")}, flags...)...)
		if code != 1 || !strings.Contains(stderr, "add --peer-secret-file FILE") || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%s: exit code %d, want 1 and one line with the missing flag: %s", name, code, stderr)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "data")); err == nil {
		t.Error("the server created its data directory before it checked its flags")
	}
}
