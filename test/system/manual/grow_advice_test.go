//go:build system || long

package manual

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// The parts of our advice that the tests carry out.
var (
	restartAdvice = regexp.MustCompile(`restart it with (--[a-z-]+) ([0-9.:]+)`)
	joinAdvice    = regexp.MustCompile(`namesrv cluster join ns[23] ns[23]:9875`)
)

const foundingFlags = " --bootstrap-expect 3 --join ns1:9875,ns2:9875,ns3:9875"

func peerCommand(host string) string {
	return "namesrv server --peer-secret-file peer.secret --peer-advertise " + host + ":9875"
}

// startStandalone returns three hosts with a shared secret. ns1 runs a standalone server with one KV entry.
func startStandalone(t *testing.T, command string) map[string]*harness.Host {
	t.Helper()
	harness.Parallel(t)
	hosts := harness.StartHosts(t, "ns1", "ns2", "ns3")
	hosts["ns1"].Run(t, "namesrv cluster secret peer.secret; scp peer.secret ns2:; scp peer.secret ns3:")
	hosts["ns1"].Serve(t, command)
	harness.Put(t, hosts["ns1"].Address+":9876", "before", "kept")
	return hosts
}

// followRestartAdvice restarts a server with the flag that a message advises, in place of its previous value.
func followRestartAdvice(t *testing.T, h *harness.Host, command, message string) {
	t.Helper()
	advice := restartAdvice.FindStringSubmatch(message)
	if advice == nil {
		t.Fatalf("no flag to restart with in: %s", message)
	}
	command = regexp.MustCompile(" "+advice[1]+` \S+`).ReplaceAllString(command, "")
	h.Kill()
	p := h.Start(t, h.Home, fmt.Sprint("exec ", command, " ", advice[1], " ", advice[2]))
	if _, err := p.WaitLine(harness.Context(t, time.Minute), "boot success"); err != nil {
		t.Fatal(err)
	}
}

// startOthers starts the servers on ns2 and ns3.
func startOthers(t *testing.T, hosts map[string]*harness.Host, flags string) (servers []*process.Process) {
	t.Helper()
	for _, name := range []string{"ns2", "ns3"} {
		servers = append(servers, hosts[name].Start(t, hosts[name].Home, "exec "+peerCommand(name)+flags))
	}
	return servers
}

// printedJoin returns the command that a waiting server advises.
func printedJoin(t *testing.T, server *process.Process) (command string) {
	t.Helper()
	harness.Eventually(t, time.Minute, "advice on joining", func() error {
		if command = joinAdvice.FindString(server.Stderr()); command == "" {
			return fmt.Errorf("the log has none: %s", server.Stderr())
		}
		return nil
	})
	return command
}

// joinAll runs the commands that the waiting servers advise, and checks that all three then serve the old data.
func joinAll(t *testing.T, hosts map[string]*harness.Host, waiting []*process.Process) {
	t.Helper()
	for _, server := range waiting {
		hosts["ns1"].Run(t, printedJoin(t, server))
	}
	for _, server := range waiting {
		if _, err := server.WaitLine(harness.Context(t, time.Minute), "boot success"); err != nil {
			t.Fatal(err)
		}
	}
	for _, h := range hosts {
		if a := harness.Query(t, h.Address+":9876", rocketmq.GetKV(harness.Namespace, "before")); a.Fields["value"] != "kept" {
			t.Errorf("the entry on %s: %+v", h.Name, a)
		}
		harness.Put(t, h.Address+":9876", "after", h.Name)
	}
	if members := hosts["ns1"].Run(t, "namesrv cluster members"); strings.Count(members, "follower") != 2 {
		t.Errorf("want a leader and two followers:\n%s", members)
	}
}

// TestGrowByAdvice promises that an operator who gives a standalone server the flags of a new cluster gets three peers
// with its data by doing what the servers print.
func TestGrowByAdvice(t *testing.T) {
	hosts := startStandalone(t, "namesrv server")
	ns1, command := hosts["ns1"], peerCommand("ns1")+foundingFlags
	ns1.Kill()
	waiting := startOthers(t, hosts, foundingFlags)
	_, refusal := ns1.Try(t, command+" 2>&1")
	followRestartAdvice(t, ns1, command, harness.LastLine(refusal))
	joinAll(t, hosts, waiting)
}

// TestJoinNamesTheClosedPeerPort promises that a join says so if the only member listens on loopback, whether or not the
// Raft configuration already has its public address, and that the advice works.
func TestJoinNamesTheClosedPeerPort(t *testing.T) {
	t.Parallel()
	for name, first := range map[string]string{"new address": "namesrv server", "stored address": peerCommand("ns1")} {
		t.Run(name, func(t *testing.T) {
			hosts := startStandalone(t, first)
			ns1 := hosts["ns1"]
			ns1.Serve(t, peerCommand("ns1"))
			waiting := startOthers(t, hosts, " --bootstrap-expect 0")
			_, refusal := ns1.Try(t, printedJoin(t, waiting[0])+" 2>&1")
			harness.CheckWords(t, refusal, "ns1 advertises ns1:9875, but listens only on 127.0.0.1:9875")
			followRestartAdvice(t, ns1, peerCommand("ns1"), refusal)
			joinAll(t, hosts, waiting)
		})
	}
}
