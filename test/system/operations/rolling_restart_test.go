//go:build system || long

package operations

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

// TestRollingRestartWithWrongBinary promises that scripts/rolling-restart does not install a program that is not a
// name server. It also promises that operators can return to the old binary: if a new binary fails, even several
// times, the file namesrv.old still contains the binary that all peers ran before.
func TestRollingRestartWithWrongBinary(t *testing.T) {
	harness.Parallel(t)
	s := startWithScripts(t)
	installed, old := filepath.Join(s.dir, "namesrv"), filepath.Join(s.dir, "namesrv.old")
	good, err := os.ReadFile(installed)
	if err != nil {
		t.Fatal(err)
	}
	isGood := func(path string) {
		t.Helper()
		if text, err := os.ReadFile(path); err != nil || !bytes.Equal(text, good) {
			t.Errorf("%s is not the binary that the peers ran: %v", path, err)
		}
	}
	plain := harness.WriteFile(t, "plain", "text")
	for path, want := range map[string]string{
		"/nope": "/nope does not exist", plain: "can be started", t.TempDir(): "can be started",
		"/bin/false": "said: nothing", "/bin/echo": "said: version", "/usr/bin/yes": "said: version",
	} {
		code, out := runScript(t, s.env, "rolling-restart", "--binary", path)
		if code != 1 || strings.Count(strings.TrimSpace(out), "\n") != 0 || !strings.Contains(out, want) || !strings.Contains(out, "nothing was restarted") {
			t.Errorf("%s: exit code %d: %s", path, code, out)
		}
		isGood(installed)
		if _, err := os.Stat(old); err == nil {
			t.Errorf("%s: there is a namesrv.old", path)
		}
	}
	working := harness.WriteProgram(t, "namesrv", string(good))
	for range 2 {
		if code, out := runScript(t, s.env, "rolling-restart", "--binary", brokenBinary(t, working)); code != 1 || !strings.Contains(out, "this cannot work") {
			t.Errorf("exit code %d: %s", code, out)
		}
		isGood(old)
	}
	code, out := runScript(t, s.env, "rolling-restart", "--binary", old)
	checkRestarts(t, code, out, "", "n1", "n2", "n3")
	isGood(old)
	isGood(installed)
}

// scriptTimeout is the time limit for one script, which may have to build the binary.
const scriptTimeout = 5 * time.Minute

// runScript runs a program in the folder scripts and returns its exit code and error output.
func runScript(t *testing.T, env []string, name string, args ...string) (code int, stderr string) {
	t.Helper()
	p, err := process.Start(process.Config{Path: "../../../scripts/" + name, Args: args, Env: env})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	// Do not use t.Context here. The test also runs scripts during its cleanup, when t.Context has already ended.
	ctx, cancel := context.WithTimeout(context.Background(), scriptTimeout)
	defer cancel()
	code, err = p.ExitCode(ctx)
	if err != nil {
		t.Fatalf("scripts/%s %v: %v\n%s", name, args, err, p.Stderr())
	}
	return code, p.Stderr()
}

// scriptedCluster is a cluster that the program scripts/cluster started.
type scriptedCluster struct {
	dir   string
	env   []string
	nodes []*harness.Node // peers, for sending requests only; scripts/cluster starts and stops their processes
}

func startWithScripts(t *testing.T) *scriptedCluster {
	t.Helper()
	s := &scriptedCluster{dir: t.TempDir()}
	ports := map[string][]string{}
	for i := range 3 {
		n := &harness.Node{ID: fmt.Sprintf("n%d", i+1)}
		for kind, addr := range map[string]*string{"CLIENT": &n.Client, "PEER": &n.Peer, "ADMIN": &n.Admin} {
			port, err := rocketmq.FreePort()
			if err != nil {
				t.Fatal(err)
			}
			*addr = fmt.Sprintf("127.0.0.1:%d", port)
			ports[kind] = append(ports[kind], fmt.Sprint(port))
		}
		s.nodes = append(s.nodes, n)
	}
	s.env = []string{"NAMESRV_CLUSTER_DIR=" + s.dir}
	for kind, list := range ports {
		s.env = append(s.env, "NAMESRV_"+kind+"_PORTS="+strings.Join(list, " "))
	}
	t.Cleanup(func() {
		if code, out := runScript(t, s.env, "cluster", "down"); code != 0 {
			t.Errorf("scripts/cluster down: %s", out)
		}
	})
	if code, out := runScript(t, s.env, "cluster", "up"); code != 0 {
		t.Fatalf("scripts/cluster up: %s", out)
	}
	return s
}

func (s *scriptedCluster) clients() (addrs []string) {
	for _, n := range s.nodes {
		addrs = append(addrs, n.Client)
	}
	return addrs
}

// leaderID returns the node ID of the leader.
func (s *scriptedCluster) leaderID(t *testing.T) string {
	t.Helper()
	members, err := s.nodes[0].Members(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range members {
		if m.Leader {
			return m.ID
		}
	}
	t.Fatalf("no leader: %+v", members)
	return ""
}

// restartLine matches the line that scripts/rolling-restart prints for each peer.
var restartLine = regexp.MustCompile(`(?m)^(n[123]) was away for (\d+) ms; all were caught up (\d+) ms later$`)

// checkRestarts checks that scripts/rolling-restart has restarted exactly the given peers. The former leader must have
// been the last one.
func checkRestarts(t *testing.T, code int, out, leader string, want ...string) {
	t.Helper()
	if code != 0 {
		t.Fatalf("exit code %d: %s", code, out)
	}
	var order []string
	for _, line := range restartLine.FindAllStringSubmatch(out, -1) {
		t.Log(line[0])
		order = append(order, line[1])
	}
	if leader != "" && (len(order) == 0 || order[len(order)-1] != leader) {
		t.Errorf("the leader %s was not the last of %v", leader, order)
	}
	slices.Sort(order)
	if !slices.Equal(order, want) {
		t.Errorf("restarted %v, want %v:\n%s", order, want, out)
	}
}

// awaitVersion waits until all peers say that every member runs the given version.
func (s *scriptedCluster) awaitVersion(t *testing.T, version string) {
	t.Helper()
	harness.Eventually(t, 10*time.Second, "version "+version+" everywhere", func() error {
		for _, n := range s.nodes {
			members, err := n.Members(t.Context())
			if err != nil {
				return err
			}
			for _, m := range members {
				if m.Version != version {
					return fmt.Errorf("%s lists %s with version %s", n.ID, m.ID, m.Version)
				}
			}
		}
		return nil
	})
}

// buildVersion builds the name server with the given version number.
func buildVersion(t *testing.T, version string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "namesrv")
	cmd := exec.CommandContext(harness.Context(t, 5*time.Minute), "go", "build", "-ldflags", "-X main.version="+version, "-o", path, "./cmd/namesrv")
	cmd.Dir, cmd.Env = "../../..", append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return path
}

// brokenBinary creates a script that replaces the name server binary, and returns its path. The script fails for the
// command "server", and passes all other commands to the given working binary.
func brokenBinary(t *testing.T, working string) string {
	t.Helper()
	text := fmt.Sprintf("#!/bin/sh\nif [ \"$1\" = server ]; then echo 'this cannot work' >&2; exit 1; fi\nexec %s \"$@\"\n", working)
	return harness.WriteProgram(t, "broken", text)
}

// TestRollingRestartScript promises that scripts/rolling-restart restarts and upgrades three peers while brokers and
// clients run, and that no message and no route query fails. If a peer does not start with the new binary, the script
// stops, and the operator can run it again to install the old binary.
func TestRollingRestartScript(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	s := startWithScripts(t)
	b := harness.StartBroker(t, rocketmq.BrokerConfig{Name: "rolling", NameServers: s.clients()})
	topic := harness.TopicOf(b)
	harness.CreateTopic(t, b, topic)
	m := goclient.Start(t, topic, s.clients()...)
	sends := m.StartSender(t, topic)
	staying := harness.StartRoutePoller(t, topic, b.Addr, false, s.clients()...)
	spread := harness.StartRoutePoller(t, topic, b.Addr, true, s.clients()...)
	next := buildVersion(t, "rolling-next")

	t.Run("the same binary", func(t *testing.T) {
		leader := s.leaderID(t)
		code, out := runScript(t, s.env, "rolling-restart")
		checkRestarts(t, code, out, leader, "n1", "n2", "n3")
	})
	t.Run("a program that fails", func(t *testing.T) {
		if code, out := runScript(t, s.env, "rolling-restart", "--binary", "/bin/false"); code != 1 || !strings.Contains(out, "nothing was restarted") {
			t.Errorf("exit code %d: %s", code, out)
		}
	})
	t.Run("another version", func(t *testing.T) {
		leader := s.leaderID(t)
		code, out := runScript(t, s.env, "rolling-restart", "--binary", next)
		checkRestarts(t, code, out, leader, "n1", "n2", "n3")
		s.awaitVersion(t, "rolling-next")
	})
	t.Run("a binary that fails as a server", func(t *testing.T) {
		code, out := runScript(t, s.env, "rolling-restart", "--binary", brokenBinary(t, next))
		if code != 1 || !strings.Contains(out, "this cannot work") || !strings.Contains(out, "Not restarted yet: ") || restartLine.MatchString(out) {
			t.Errorf("exit code %d: %s", code, out)
		}
	})
	t.Run("the old binary", func(t *testing.T) {
		code, out := runScript(t, s.env, "rolling-restart", "--binary", filepath.Join(s.dir, "namesrv.old"))
		checkRestarts(t, code, out, "", "n1", "n2", "n3")
		s.awaitVersion(t, "rolling-next")
	})
	sends.Check(t, "a client during four restarts", m)
	staying.Check(t, "a client that stays with one peer")
	spread.Check(t, "a client that asks all peers in turn")
}
