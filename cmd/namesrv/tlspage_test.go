//go:build system || long

package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/testutil/markdown"
	"namesrv/internal/testutil/platform"
	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/internal/util/files"
	"namesrv/remoting/handshake"
)

// tlsHost stands for one of the hosts in docs/tls.md. It has its own loopback address and free
// ports.
type tlsHost struct {
	name, ip            string
	client, peer, admin string // HOST:PORT of the client port, the peer port and the admin port
}

func newTLSHost(t *testing.T, i int) tlsHost {
	t.Helper()
	h := tlsHost{name: fmt.Sprintf("ns%d", i), ip: fmt.Sprintf("127.77.1.%d", i)}
	for _, addr := range []*string{&h.client, &h.peer, &h.admin} {
		port, err := rocketmq.FreePort()
		if err != nil {
			t.Fatal(err)
		}
		*addr = fmt.Sprintf("%s:%d", h.ip, port)
	}
	return h
}

// onThisMachine replaces the host names and ports in docs/tls.md with addresses of this machine.
func onThisMachine(page string, hosts []tlsHost) string {
	var pairs []string
	for _, h := range hosts {
		pairs = append(pairs, h.name+":9876", h.client, h.name+":9875", h.peer, h.name+":9874", h.admin)
	}
	for _, h := range hosts {
		pairs = append(pairs, h.name, h.ip)
	}
	return strings.NewReplacer(pairs...).Replace(page)
}

// TestTLSPage runs the commands of docs/tls.md with three name servers on this machine.
func TestTLSPage(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("openssl"); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile("../../docs/tls.md")
	if err != nil {
		t.Fatal(err)
	}
	hosts := []tlsHost{newTLSHost(t, 1), newTLSHost(t, 2), newTLSHost(t, 3)}
	dir := t.TempDir()
	_, steps, _ := strings.Cut(string(page), "\n## 1. ")
	steps, _, _ = strings.Cut(steps, "\n## 4. ") // the later steps need a broker
	for _, block := range markdown.Blocks(onThisMachine(steps, hosts)) {
		switch {
		case block.Language == "properties":
			if err := os.WriteFile(filepath.Join(dir, "tls.properties"), []byte(block.Text), 0o600); err != nil {
				t.Fatal(err)
			}
		case block.Language != "sh":
		case strings.HasPrefix(block.Text, "namesrv server"):
			startServers(t, dir, block.Text, hosts)
		default:
			runBlock(t, dir, block.Text)
		}
	}
	checkClientPort(t, dir, hosts[2].client)
	checkPeerPort(t, dir, hosts[1].peer)
}

// startServers runs the first host's command on every host, under its own name, and waits until all are ready.
func startServers(t *testing.T, dir, firstCommand string, hosts []tlsHost) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var started []*process.Process
	first := hosts[0]
	for _, h := range hosts {
		command := strings.NewReplacer(first.client, h.client, first.peer, h.peer, first.ip, h.ip).Replace(firstCommand)
		script := fmt.Sprintf("export NAMESRV_LISTEN=%s NAMESRV_PEER_LISTEN=%s NAMESRV_ADMIN_LISTEN=%s; exec %s", h.client, h.peer, h.admin, command)
		proc, err := process.Start(process.Config{Path: "/bin/bash", Args: []string{"-c", script}, Dir: dir})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(proc.Kill)
		started = append(started, proc)
	}
	for _, proc := range started {
		if _, err := proc.WaitLine(ctx, "The Name Server boot success"); err != nil {
			t.Fatalf("%v\n%s%s", err, proc.Stdout(), proc.Stderr())
		}
		if strings.Contains(proc.Stderr(), "the same CA signs") {
			t.Errorf("clients' certificates are good for peers:\n%s", proc.Stderr())
		}
	}
}

func runBlock(t *testing.T, dir, block string) {
	t.Helper()
	platform.NeedUnix(t, "bash")
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", block)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s\n%s", err, block, out)
	}
}

// pageClient returns a TLS configuration with the client certificate that the commands in
// docs/tls.md have created.
func pageClient(t *testing.T, dir string) *tls.Config {
	t.Helper()
	pool, err := handshake.LoadTrusted(filepath.Join(dir, "certs", "peers", "ca.pem"))
	if err != nil {
		t.Fatal(err)
	}
	clients := filepath.Join(dir, "certs", "clients")
	pair, err := tls.LoadX509KeyPair(filepath.Join(clients, "client.pem"), filepath.Join(clients, "client-key.pem"))
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{RootCAs: pool, Certificates: []tls.Certificate{pair}}
}

// checkPeerPort checks that the port for other peers refuses the certificate of a client.
func checkPeerPort(t *testing.T, dir, addr string) {
	t.Helper()
	conf := pageClient(t, dir)
	conf.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { // present the certificate even if the server asks for another CA
		return &conf.Certificates[0], nil
	}
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: 10 * time.Second}, Config: conf}
	conn, err := dialer.DialContext(t.Context(), "tcp", addr)
	if err == nil { // the handshake succeeds before the server has checked the certificate, so wait for its response
		defer conn.Close()
		_ = conn.SetReadDeadline(time.Now().Add(10 * time.Second))
		_, err = conn.Read(make([]byte, 1))
	}
	var refused *net.OpError
	if !errors.As(err, &refused) || refused.Op != "remote error" {
		t.Errorf("a client on the peer port: %v", err)
	}
}

// checkClientPort checks that the client port accepts only clients with a certificate of the right
// CA.
func checkClientPort(t *testing.T, dir, addr string) {
	t.Helper()
	conf := pageClient(t, dir)
	if err := queryClientPort(addr, conf.Clone()); err != nil {
		t.Errorf("with a certificate: %v", err)
	}
	if err := queryClientPort(addr, &tls.Config{RootCAs: conf.RootCAs}); err == nil {
		t.Error("answered somebody without a certificate")
	}
	if err := queryClientPort(addr, nil); err == nil {
		t.Error("answered in plain text")
	}
}

// queryClientPort reads the KV entry that the commands in docs/tls.md have stored. Without a TLS configuration, it
// connects without TLS.
func queryClientPort(addr string, conf *tls.Config) error {
	conn, err := net.DialTimeout("tcp", addr, 10*time.Second)
	if err != nil {
		return err
	}
	defer conn.Close()
	if conf != nil {
		conf.ServerName, _, _ = net.SplitHostPort(addr)
		conn = tls.Client(conn, conf)
	}
	_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
	if _, err := conn.Write(rocketmq.GetKV("demo", "greeting").Encode()); err != nil {
		return err
	}
	response, err := rocketmq.ReadFrame(conn)
	if err != nil {
		return err
	}
	if value := response.Fields["value"]; response.Code != rocketmq.Success || value != "hello" {
		return fmt.Errorf("answered %d %s %q", response.Code, response.Remark, value)
	}
	return nil
}

func TestCertificatesAreAsDescribed(t *testing.T) {
	t.Chdir(t.TempDir())
	before := syscall.Umask(0o022)
	t.Cleanup(func() { syscall.Umask(before) })
	for _, args := range []string{"tls ca --dir certs --name Ours", "tls cert n1 --dir certs --host ns1,10.0.0.1 --host ::1 --days 3"} {
		if got := runProgram(t, strings.Fields(args)...); got.code != cliutil.ExitDone {
			t.Fatalf("%s: %+v", args, got)
		}
	}
	for file, mode := range map[string]fs.FileMode{"certs": 0o700, "certs/ca.pem": 0o644, "certs/ca-key.pem": 0o600, "certs/n1.pem": 0o600, "certs/n1-key.pem": 0o600} {
		info, err := os.Stat(file)
		if err != nil || files.HasUnixPermissions && info.Mode().Perm() != mode {
			t.Errorf("%s: %v, %v, want %v", file, info, err, mode)
		}
	}
	t.Chdir("certs")
	key, err := os.ReadFile("n1-key.pem")
	if err != nil || !bytes.HasPrefix(key, []byte("-----BEGIN PRIVATE KEY-----")) {
		t.Errorf("the key is no PKCS#8: %v", err)
	}
	pair, err := tls.LoadX509KeyPair("n1.pem", "n1-key.pem")
	if err != nil {
		t.Fatal(err)
	}
	leaf := pair.Leaf
	if leaf.Issuer.CommonName != "Ours" || leaf.Subject.CommonName != "n1" || leaf.IsCA || fmt.Sprint(leaf.DNSNames, leaf.IPAddresses) != "[ns1] [10.0.0.1 ::1]" {
		t.Errorf("issuer %s, subject %s, CA %v, hosts %v %v", leaf.Issuer, leaf.Subject, leaf.IsCA, leaf.DNSNames, leaf.IPAddresses)
	}
	if left := time.Until(leaf.NotAfter); left > 3*24*time.Hour || left < 3*24*time.Hour-time.Hour {
		t.Errorf("valid for %v, want three days", left)
	}
	pool, err := handshake.LoadTrusted("ca.pem")
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range []string{"ns1", "10.0.0.1", "::1"} {
		if err := verify(leaf, pool, host); err != nil {
			t.Errorf("%s: %v", host, err)
		}
	}
	if verify(leaf, pool, "ns2") == nil {
		t.Error("good for a host that was not named")
	}
}

// verify checks that a certificate is valid for the host, both as a server and as a client.
func verify(leaf *x509.Certificate, pool *x509.CertPool, host string) error {
	for _, use := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if _, err := leaf.Verify(x509.VerifyOptions{DNSName: host, Roots: pool, KeyUsages: []x509.ExtKeyUsage{use}}); err != nil {
			return err
		}
	}
	return nil
}
