//go:build long

package threehosts

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	workstation = "workstation"
	client      = "client" // a client's machine: the network of this process
	host1       = "10.0.0.1"
	host2       = "10.0.0.2"
	host3       = "10.0.0.3"
	host4       = "10.0.0.4"
	outside     = "10.0.0.200" // this process, the broker and the clients

	limit = 10 * time.Minute // for one command or one wait, on a busy machine
)

var hosts = []string{host1, host2, host3}

// login is the command of test/lab/engines.sh with which the test runs commands on the machines.
var login = "on"

// asUser makes a test run all commands as a user other than root.
func asUser(t *testing.T) {
	login = "as-user"
	t.Cleanup(func() { login = "on" })
}

// lab runs a command of test/lab/engines.sh, and returns its standard output and standard error.
func lab(t *testing.T, args ...string) (stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	cmd := exec.CommandContext(harness.Context(t, limit), "../../lab/engines.sh", args...)
	cmd.Stdout, cmd.Stderr = &out, &errs
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 10 * time.Second
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s: %v\n%s%s", args, err, &out, &errs)
	}
	return out.String(), errs.String()
}

// freshLab gives a test empty hosts, and a workstation that has only the clone and its images. It does not clean up
// afterwards, so that test/shell/three-hosts-test can print the logs of a failure.
func freshLab(t *testing.T) {
	t.Helper()
	if os.Getenv("LAB") == "" {
		t.Fatal("run this test with test/shell/three-hosts-test")
	}
	harness.NeedJava(t, rocketmq.Default)
	for _, host := range []string{host1, host2, host3, host4} {
		if used, _ := filepath.Glob(filepath.Join(os.Getenv("LAB"), host, "*", "namesrv-peer")); len(used) > 0 {
			lab(t, "erase", host)
			lab(t, "boot", host)
		}
	}
	on(t, workstation, "rm -rf ~/namesrv-peer ~/namesrv-ca && git checkout -qf under-test")
}

// on runs shell commands in the directory that the page prescribes for the host, and returns their standard output.
func on(t *testing.T, host, commands string) string {
	t.Helper()
	args := []string{login, host, "cd namesrv-peer\n" + commands}
	switch host {
	case workstation:
		args = []string{login, host, "cd namesrv\n" + commands}
	case client:
		path := "PATH=" + filepath.Dir(harness.Binary(t)) + ":" + os.Getenv("PATH")
		args = []string{"run", "env", path, "bash", "-e", "-c", commands}
	}
	stdout, stderr := lab(t, args...)
	t.Logf("%s$ %s\n%s%s", host, commands, stdout, stderr)
	return stdout
}

// clientAddrs returns the addresses at which the hosts serve brokers and clients.
func clientAddrs(hosts ...string) (addrs []string) {
	for _, host := range hosts {
		addrs = append(addrs, host+":9876")
	}
	return addrs
}
