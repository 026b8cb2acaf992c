package findings

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/fleet"
)

// isolatedPeer returns a peer that has been isolated for a minute. If its disk is full, it has no free space.
func isolatedPeer(id string, cause api.Cause) Peer {
	p := peers(id)[0]
	p.DataDir, p.Isolation = "/data", &api.Isolation{Since: now.Add(-time.Minute), Cause: cause, Detail: "the error"}
	if cause == api.CauseDiskFull {
		p.DiskSize = 1 << 30
	}
	return p
}

func TestIsolatedPeers(t *testing.T) {
	one := func(cause api.Cause, age, clock time.Duration) Input {
		p := isolatedPeer("n3", cause)
		p.Isolation.Since, p.Clock = now.Add(clock-age), clock
		return Input{HasLeader: true, Peers: append(peers("n1", "n2"), p)}
	}
	const is = "Peer n3 is isolated because "
	testRule(t, isolatedPeers, []ruleTest{
		{"nobody", Input{Peers: peers("n1")}, nil},
		{"full", one(api.CauseDiskFull, 0, 0), []string{is + "its disk is full: /data"}},
		{"read-only", one(api.CauseDiskReadOnly, 0, 0), []string{is + "its disk is read-only: /data"}},
		{"hangs", one(api.CauseDiskHangs, 0, 0), []string{is + "its disk is unresponsive: /data"}},
		{"fails", one(api.CauseDiskFails, 0, 0), []string{is + "its disk is failing: /data"}},
		{"behind", one(api.CauseBehind, time.Minute, 0), []string{is + "it cannot keep up with the leader"}},
		{"no leader", one(api.CauseNoLeader, 2*time.Second, 0), []string{is + "it cannot reach a leader"}},
		{"no leader, with an early clock", one(api.CauseNoLeader, time.Minute, time.Hour), []string{is + "it cannot reach a leader"}},
	})
}

// TestIsolatedAmongOtherFindings promises that each cause is reported once, and that no fix gives up data which is intact.
func TestIsolatedAmongOtherFindings(t *testing.T) {
	full := func(id string) Peer { return isolatedPeer(id, api.CauseDiskFull) }
	waits, down := isolatedPeer("n1", api.CauseNoLeader), func(id string) Peer { return Peer{ID: id, Version: "1.0.0"} }
	behind := isolatedPeer("n3", api.CauseBehind)
	behind.Lag = 5000
	learned := isolatedPeer("n1", api.CauseNoLeader)
	learned.Isolation.SetDiffering([]string{"a", "b"})
	for _, tt := range []struct {
		name    string
		peers   []Peer
		want    string // rule and first object of each finding
		says    string
		recover bool
	}{
		{"a single server", []Peer{full("n1")}, "alone n1", "free some space on n1, in the file system that holds /data", false},
		{"one disk", append(peers("n1", "n2"), full("n3")), "alone n3", "If one more peer fails", false},
		{"two disks", []Peer{waits, full("n2"), full("n3")}, "alone n2, alone n3", "Too few voters", false},
		{"all disks", []Peer{full("n1"), full("n2"), full("n3")}, "alone n1, alone n2, alone n3", "Too few voters", false},
		{"a disk and a process", []Peer{waits, full("n2"), down("n3")}, "majority-lost n3, alone n2, member-down n3", "n2 cannot write", false},
		{"two processes", []Peer{waits, down("n2"), down("n3")}, "majority-lost n2, member-down n2, member-down n3", "but 1 is reachable", true},
		{"the survivor answers", []Peer{waits, down("n2")}, "majority-lost n2, member-down n2", "Clients still get routes from n1", true},
		{"brokers differ", []Peer{learned, down("n2")}, "majority-lost n2, alone n1, member-down n2", "on this peer: a, b.\n# bring back a majority", true},
		{"no election", []Peer{waits, isolatedPeer("n2", api.CauseNoLeader), down("n3")}, "no-leader n1, member-down n3", "start the missing voters (n3)", true},
		{"behind", append(peers("n1", "n2"), behind), "alone n3", "the error", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var rules []string
			var text string
			for _, f := range find(&Input{Now: now, Peers: tt.peers}) {
				rules, text = append(rules, f.Rule+" "+f.About[0].Name), text+f.Title+"\n"+f.Affects+"\n"+f.Fix+"\n"
				if f.Rule == "alone" && !f.Since.Equal(now.Add(-time.Minute)) {
					t.Errorf("alone since %s", f.Since)
				}
			}
			if diff := cmp.Diff(tt.want, strings.Join(rules, ", ")); diff != "" {
				t.Errorf("findings (-want +got):\n%s", diff)
			}
			if !strings.Contains(text, tt.says) || strings.Contains(text, "recover") != tt.recover || strings.Contains(text, "cluster remove") {
				t.Errorf("want %q, recover only if %t, and no removal:\n%s", tt.says, tt.recover, text)
			}
		})
	}
}

// TestAdviceAtAPeerThatIsIsolated promises that findings about the overlay say what clients get, and what has to wait.
func TestAdviceAtAPeerThatIsIsolated(t *testing.T) {
	slave, master := []Broker{{ID: 1, Address: "10.0.0.1:1"}}, []Broker{{Address: "10.0.0.1:1"}}
	for _, tt := range []struct {
		snapshot Input
		says     string
	}{
		{Input{Died: []DeadGroup{{Name: "a", Unrouted: []string{"T"}}}}, "get the last committed route, or an error."},
		{Input{Groups: []Group{{Name: "a", IsElected: true, State: fleet.Masterless, Brokers: slave}}}, "electing a master requires a Raft leader"},
		{Input{Groups: []Group{{Name: "a", Lost: []string{"T"}, Brokers: master}}}, "until it rejoins the cluster\nnamesrv topic restore a"},
	} {
		for _, isIsolated := range []bool{false, true} {
			s, text := tt.snapshot, ""
			s.Now, s.IsIsolated = now, isIsolated
			for _, f := range new(FirstSeen).Check(&s) {
				text += f.Affects + "\n" + f.Fix + "\n"
			}
			if strings.Contains(text, tt.says) != isIsolated {
				t.Errorf("alone: %t, and want %q only then:\n%s", isIsolated, tt.says, text)
			}
		}
	}
}
