package harness

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
)

// Host is a simulated host with its own network, host name and home directory. On such hosts, tests can run the
// commands of a documentation page unchanged, because all ports are free, and the hosts can resolve each other's names.
type Host struct {
	Name    string
	Address string // IP address, which this machine can reach
	Home    string // home directory, in which commands run
	Netns   string // path of the network namespace, for programs that the test starts itself

	enter  []string // command line that runs a program on the host
	env    []string
	server *process.Process
}

// commandTimeout is the time limit for the commands in one code block of a documentation page. It is long, because some
// of these commands build the name server.
const commandTimeout = 5 * time.Minute

// enterHost is a script that sets the host name and replaces /etc/hosts before it runs a program. Both changes are
// visible only to this program.
const enterHost = `hostname "$1" && mount --bind "$2" /etc/hosts && shift 2 && exec "$@"`

// copyToHost is a script that replaces scp. It copies a file to the home directory of another simulated host.
const copyToHost = `#!/bin/sh
exec cp "$1" "$HOSTS/${2%:}/"
`

// StartHosts creates simulated hosts with the given names. This needs Linux and root.
func StartHosts(t *testing.T, names ...string) map[string]*Host {
	t.Helper()
	network := startNetwork(t, len(names))
	dir, binary := t.TempDir(), Binary(t)
	var table strings.Builder
	table.WriteString("127.0.0.1 localhost\n")
	for i, name := range names {
		fmt.Fprintln(&table, network.address(i), name)
	}
	if err := errors.Join(
		os.WriteFile(filepath.Join(dir, "hosts"), []byte(table.String()), 0o644),
		os.Mkdir(filepath.Join(dir, "bin"), 0o755),
		writeProgram(filepath.Join(dir, "bin", "scp"), copyToHost),
	); err != nil {
		t.Fatal(err)
	}
	hosts := make(map[string]*Host)
	for i, name := range names {
		h := &Host{Name: name, Address: network.address(i), Home: filepath.Join(dir, name)}
		h.Netns = "/run/netns/" + network.hostNamespace(i)
		h.enter = []string{"--net=" + h.Netns, "unshare", "--mount", "--uts", "sh", "-c", enterHost, "sh", name, filepath.Join(dir, "hosts")}
		h.env = []string{"HOME=" + h.Home, "HOSTS=" + dir, "PATH=" + filepath.Join(dir, "bin") + ":" + filepath.Dir(binary) + ":" + os.Getenv("PATH")}
		if err := os.Mkdir(h.Home, 0o755); err != nil {
			t.Fatal(err)
		}
		hosts[name] = h
	}
	return hosts
}

// Start runs shell commands on the host in the background, in the given directory. It stops them when the test ends.
func (h *Host) Start(t *testing.T, dir, text string, env ...string) *process.Process {
	t.Helper()
	args := append(append([]string{}, h.enter...), "bash", "-euo", "pipefail", "-c", text)
	p, err := process.Start(process.Config{Path: "nsenter", Args: args, Env: append(h.env, env...), Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.Stop(stopTimeout) // do not use Kill, because the shell must have time to stop its child processes
		if t.Failed() {
			t.Logf("on %s:\n%s\n%s%s", h.Name, text, p.Stdout(), p.Stderr())
		}
	})
	return p
}

// Run runs shell commands on the host. It fails the test if they fail, and returns their standard output.
func (h *Host) Run(t *testing.T, text string) string {
	t.Helper()
	code, stdout := h.Try(t, text)
	if code != 0 {
		t.Fatalf("exit code %d on %s", code, h.Name)
	}
	return stdout
}

// Try runs shell commands on the host, and returns their exit code and standard output.
func (h *Host) Try(t *testing.T, text string) (code int, stdout string) {
	t.Helper()
	p := h.Start(t, h.Home, text)
	code, err := p.ExitCode(Context(t, commandTimeout))
	if err != nil {
		t.Fatalf("%v on %s", err, h.Name)
	}
	return code, p.Stdout()
}

// ReplaceDir gives later commands on the host an empty directory in place of one of this machine, such as /var/lib.
func (h *Host) ReplaceDir(t *testing.T, dir string) {
	t.Helper()
	h.enter = append(h.enter, "sh", "-c", `mount --bind "$1" "$2" && shift 2 && exec "$@"`, "sh", t.TempDir(), dir)
}

// Serve runs a "namesrv server" command on the host, after it has stopped the previous server there. It returns when the
// server serves clients or, with --bootstrap-expect 0, waits to join a cluster.
func (h *Host) Serve(t *testing.T, command string) {
	t.Helper()
	if h.server != nil && !h.server.Stop(stopTimeout) {
		t.Errorf("the server on %s did not stop", h.Name)
	}
	h.server = h.Start(t, h.Home, "exec "+command)
	started := "The Name Server boot success"
	if strings.Contains(command, "--bootstrap-expect 0") {
		started = "namesrv cluster join "
	}
	if _, err := h.server.WaitLine(Context(t, startTimeout), started); err != nil {
		t.Fatal(err)
	}
}

// Kill ends the server on the host with SIGKILL.
func (h *Host) Kill() { h.server.Kill() }

// AwaitExit waits until the server on the host has exited by itself.
func (h *Host) AwaitExit(t *testing.T) {
	t.Helper()
	if _, err := h.server.ExitCode(Context(t, startTimeout)); err != nil {
		t.Errorf("the server on %s: %v", h.Name, err)
	}
}
