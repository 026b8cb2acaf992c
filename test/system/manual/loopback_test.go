//go:build system || long

package manual

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// withHosts returns shell commands that run a command with another /etc/hosts. Each command on a simulated host has its
// own mount namespace, so nothing else sees the file.
func withHosts(t *testing.T, hosts, command string) string {
	return fmt.Sprintf("mount --bind %s /etc/hosts && exec %s", harness.WriteFile(t, "hosts", hosts), command)
}

// awaitOutput runs a command on a host until it prints a text.
func awaitOutput(t *testing.T, h *harness.Host, command, text string) {
	t.Helper()
	harness.Eventually(t, time.Minute, command, func() error {
		_, out := h.Try(t, command+" 2>&1")
		return harness.Contains([]byte(out), text)
	})
}

// TestPeerNameResolvesToLoopback promises that a peer with Debian's /etc/hosts says why other machines cannot reach it:
// in its log, and in the output of commands.
func TestPeerNameResolvesToLoopback(t *testing.T) {
	harness.Parallel(t)
	const notice = "--peer-listen ns1:9875 resolves to the loopback address 127.0.1.1"
	hosts := harness.StartHosts(t, "ns1", "ns2")
	ns1 := hosts["ns1"]
	debian := "127.0.0.1 localhost\n127.0.1.1 ns1\n" + hosts["ns2"].Address + " ns2\n"
	server := "namesrv server --peer-listen ns1:9875 --peer-network-trusted --bootstrap-expect 2 --join ns1:9875,ns2:9875"
	harness.CheckWords(t, ns1.Run(t, withHosts(t, debian, server+" --check 2>&1")), notice, "the settings are valid")
	p := ns1.Start(t, ns1.Home, withHosts(t, debian, server))
	if _, err := p.WaitLine(harness.Context(t, 20*time.Second), notice); err != nil {
		t.Fatal(err)
	}
	awaitOutput(t, ns1, "namesrv doctor", notice)
	awaitOutput(t, ns1, "namesrv status", notice)

	p.Kill() // the same happens to a member of a cluster
	other := hosts["ns2"].Start(t, hosts["ns2"].Home, "exec "+strings.Replace(server, "ns1", "ns2", 1))
	ns1.Serve(t, server)
	if _, err := other.WaitLine(harness.Context(t, time.Minute), "boot success"); err != nil {
		t.Fatal(err)
	}
	ns1.Kill()
	ns1.Start(t, ns1.Home, withHosts(t, debian, server))
	awaitOutput(t, ns1, "namesrv doctor", "Peers on other machines cannot reach peer ns1")
}

// TestListenersAreJudgedAsResolved promises that the IP address of a port decides whether it needs protection, and that a
// server names each port whose host name resolves to a loopback address.
func TestListenersAreJudgedAsResolved(t *testing.T) {
	harness.Parallel(t)
	ns1 := harness.StartHosts(t, "ns1")["ns1"]
	const debian = "127.0.0.1 localhost\n127.0.1.1 ns1\n"
	const local = "namesrv server --check --listen localhost:9876 --peer-listen localhost:9875 --admin-listen localhost:9874 2>&1"
	if out := ns1.Run(t, withHosts(t, debian, local)); strings.Contains(out, "loopback") {
		t.Errorf("a warning about localhost: %s", out)
	}
	_, out := ns1.Try(t, withHosts(t, ns1.Address+" localhost\n", local))
	harness.CheckWords(t, out, "can connect to --peer-listen localhost:9875 ("+ns1.Address)
	_, out = ns1.Try(t, withHosts(t, ns1.Address+" localhost\n", "namesrv server --check --admin-listen localhost:9874 2>&1"))
	harness.CheckWords(t, out, "can connect to --admin-listen localhost:9874 ("+ns1.Address)
	_, out = ns1.Try(t, withHosts(t, debian, "namesrv server --check --listen ns1:9876 --listen outside=127.0.1.1:9876 2>&1"))
	harness.CheckWords(t, out, "use the same port")

	p := ns1.Start(t, ns1.Home, withHosts(t, debian, "namesrv server --listen ns1:9876 --listen outside=ns1:19876 --controller-listen ns1:9878 --peer-listen ns1:9875 --admin-listen ns1:9874 2>&1"))
	const status = "namesrv status --admin http://127.0.1.1:9874"
	if _, err := p.WaitLine(harness.Context(t, 20*time.Second), status); err != nil {
		t.Fatal(err)
	}
	for _, port := range []string{"--listen ns1:9876", "--listen outside ns1:19876", "--controller-listen ns1:9878", "--peer-listen ns1:9875", "--admin-listen ns1:9874"} {
		harness.CheckWords(t, p.Stdout(), port+" resolves to the loopback address 127.0.1.1")
	}
	awaitOutput(t, ns1, "namesrv doctor --admin http://127.0.1.1:9874", "--listen ns1:9876 resolves to the loopback address 127.0.1.1")
}
