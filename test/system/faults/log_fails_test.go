//go:build system || long

package faults

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const droppedLines = "namesrv_log_lines_dropped_total"

// TestLogOfLeaderFails promises that a leader works as usual if nobody reads its standard error, or if the reader has
// ended: it removes a killed broker within a second, replaces a master, takes writes, and stops at SIGTERM.
func TestLogOfLeaderFails(t *testing.T) {
	harness.Parallel(t)
	for name, fail := range map[string]func(*logPipe, *testing.T){"never read": (*logPipe).fill, "closed": (*logPipe).close} {
		t.Run(name, func(t *testing.T) {
			c := harness.PrepareCluster(t, "-c", harness.WriteFile(t, "namesrv.properties", withController))
			leader := c.Nodes[0]
			pipe := redirect(t, leader, "")
			harness.StartAll(t, c)
			harness.MakeLeader(t, c, leader)
			fail(pipe, t)

			b := harness.Registrations("unlogged", 1, 2*time.Minute)[0]
			closeAll(registerAt(t, c, b, c.Nodes...))
			checkRemoved(t, b, time.Now(), time.Second, c.Nodes...)
			replaceMaster(t, c)
			for _, n := range c.Nodes {
				harness.Put(t, n.Client, n.ID, "written")
			}
			if now, _ := harness.Leader(t, c); now != leader {
				t.Errorf("%s leads instead of %s", now.ID, leader.ID)
			}
			checkStops(t, leader)
		})
	}
}

// TestOutputBlocksFromTheStart promises that a server starts and stops although it can write neither its boot message
// nor its log, and that it exits after an error and at a second signal.
func TestOutputBlocksFromTheStart(t *testing.T) {
	harness.Parallel(t)
	n := harness.PrepareNode(t, "mute", "-c", harness.WriteFile(t, "namesrv.properties", "noSuchKey=1\n"))
	redirect(t, n, ">&2").fill(t)
	harness.Launch(t, n)
	harness.AwaitReady(t, n)
	harness.Put(t, n.Client, "key", "written")
	checkStops(t, n)

	harness.Launch(t, n)
	harness.AwaitReady(t, n)
	harness.Signal(t, n, syscall.SIGTERM)
	harness.Signal(t, n, syscall.SIGINT)
	checkExit(t, n, 1)

	n.AddFlags("--log-level", "wrong")
	harness.Launch(t, n)
	checkExit(t, n, 1)
}

// TestLogReturns promises that a server counts the lines that nobody could read, and names their number to the next
// reader. It also promises that SIGHUP causes a log line and SIGPIPE nothing, and that the last line appears.
func TestLogReturns(t *testing.T) {
	harness.Parallel(t)
	n := harness.PrepareNode(t, "returns", "--log-json")
	pipe := redirect(t, n, "")
	harness.Start(t, n)
	pipe.await(t, `"serving"`)
	pipe.close(t)
	harness.Put(t, n.Client, "key", "written")
	harness.Eventually(t, 30*time.Second, "the audit line is dropped", func() error {
		if harness.Metric(t, n, droppedLines) == 0 {
			return fmt.Errorf("%s is 0", droppedLines)
		}
		return nil
	})
	pipe.open(t)
	harness.Signal(t, n, syscall.SIGPIPE)
	harness.Signal(t, n, syscall.SIGHUP)
	text := pipe.await(t, "SIGHUP is ignored")
	harness.CheckWords(t, text, "log lines were dropped", fmt.Sprintf(`"dropped":%v}`, harness.Metric(t, n, droppedLines)))
	checkStops(t, n)
	for line := range strings.Lines(text + pipe.await(t, `"stopped"`)) {
		if !json.Valid([]byte(line)) {
			t.Errorf("not JSON: %s", line)
		}
	}
}

// replaceMaster kills the master of a new broker group, and waits until all peers name another one.
func replaceMaster(t *testing.T, c *harness.Cluster) {
	t.Helper()
	g := harness.StartReplicas(t.Context(), harness.ReplicaConfig{Cluster: "elected", Servers: c.Clients(), Timeout: 10 * time.Second})
	defer g.Stop()
	groups := []*harness.ReplicaGroup{g}
	awaitMasters(t, groups, c.Clients(), func(_ int, e rocketmq.Elected) bool { return len(e.InSync) == 3 })
	lost := g.Master().Master
	g.Vanish(lost)
	awaitMasters(t, groups, c.Clients(), func(_ int, e rocketmq.Elected) bool { return e.Master != lost })
}

func checkStops(t *testing.T, n *harness.Node) {
	t.Helper()
	harness.Signal(t, n, syscall.SIGTERM)
	checkExit(t, n, 0)
}

func checkExit(t *testing.T, n *harness.Node, want int) {
	t.Helper()
	if code, err := n.Process().ExitCode(harness.Context(t, 15*time.Second)); code != want {
		t.Fatalf("exit code %d (%v), want %d", code, err, want)
	}
}

// logPipe is a named pipe that is the standard error of a server.
type logPipe struct {
	path   string
	reader *os.File
}

// redirect sends the standard error of a server to a pipe, from its next start on. The argument more contains further
// redirections for the shell.
func redirect(t *testing.T, n *harness.Node, more string) *logPipe {
	t.Helper()
	p := &logPipe{path: filepath.Join(n.Dir, "stderr")}
	if err := syscall.Mkfifo(p.path, 0o600); err != nil {
		t.Fatal(err)
	}
	text := fmt.Sprintf("#!/bin/sh\nexec '%s' \"$@\" 2>'%s' %s\n", harness.Binary(t), p.path, more)
	n.SetBinary(harness.WriteProgram(t, "start", text))
	p.open(t)
	return p
}

func (p *logPipe) open(t *testing.T) {
	t.Helper()
	reader, err := os.OpenFile(p.path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { reader.Close() })
	p.reader = reader
}

func (p *logPipe) close(*testing.T) { p.reader.Close() }

// fill leaves no room in the pipe, so that the next write of the server blocks.
func (p *logPipe) fill(t *testing.T) {
	t.Helper()
	fd, err := syscall.Open(p.path, syscall.O_WRONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fd)
	for err == nil {
		_, err = syscall.Write(fd, []byte{'\n'})
	}
	if err != syscall.EAGAIN {
		t.Fatal(err)
	}
}

// await reads from the pipe up to the end of the first line that contains want.
func (p *logPipe) await(t *testing.T, want string) string {
	t.Helper()
	_ = p.reader.SetReadDeadline(time.Now().Add(30 * time.Second))
	var text strings.Builder
	for !strings.HasSuffix(text.String(), "\n") || !strings.Contains(text.String(), want) {
		if _, err := io.CopyN(&text, p.reader, 1); err != nil {
			t.Fatalf("no line with %s: %v\n%s", want, err, &text)
		}
	}
	return text.String()
}
