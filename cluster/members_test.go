package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/admin/api"
	"namesrv/cluster/internal/writes"
	"namesrv/cluster/transport"
)

// newWaitingPeer returns a new peer that waits until an admin adds it to a cluster. If modifyConfig is not nil, it can
// change the peer's Config before the start.
func newWaitingPeer(t *testEnv, id string, modifyConfig func(*Config)) *testNode {
	t.Helper()
	cfg, tn := testConfig(t, id, listen(t))
	if modifyConfig != nil {
		modifyConfig(&cfg)
	}
	return open(t, cfg, tn)
}

func join(t *testEnv, at, newcomer *testNode, replace bool) api.Change {
	t.Helper()
	res, err := at.Join(soon(t), api.JoinRequest{ID: newcomer.cfg.NodeID, Address: newcomer.cfg.Advertise, Replace: replace})
	if err != nil {
		t.Fatalf("join %s at %s: %v", newcomer.cfg.NodeID, at.cfg.NodeID, err)
	}
	return res
}

// wantVoters waits until a member has exactly these voters, and no members without a vote, in its configuration.
func wantVoters(t *testEnv, at *testNode, want ...*testNode) {
	t.Helper()
	var ids []string
	for _, n := range want {
		ids = append(ids, n.MemberID())
	}
	slices.Sort(ids)
	var got []string
	eventually(t, "the voters are "+strings.Join(ids, " "), func() bool {
		got = nil
		for _, s := range at.members() {
			if s.Suffrage != raft.Voter {
				return false
			}
			got = append(got, string(s.ID))
		}
		return slices.Equal(ids, got)
	})
}

func wantRefused(t *testEnv, err error, parts ...string) {
	t.Helper()
	if !errors.Is(err, ErrRefused) {
		t.Errorf("%v, want ErrRefused", err)
		return
	}
	var refused *Error
	errors.As(err, &refused)
	for _, part := range parts {
		if text := fmt.Sprintf("%v (%s)", err, refused.Reason); !strings.Contains(text, part) {
			t.Errorf("%q does not say %q", text, part)
		}
	}
	if strings.Contains(err.Error(), "\n") {
		t.Errorf("more than one line: %q", err)
	}
}

func TestGrowAndShrinkAtAnyPeer(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		propose(t, leader, "a")
		n4 := newWaitingPeer(t, "n4", nil)
		if res := join(t, rest[0], n4, false); res.Outcome != api.OutcomeAdded || res.VotersAfter != 4 {
			t.Errorf("joined: %+v; want four voters", res)
		}
		if res := join(t, rest[1], n4, false); res.Outcome != api.OutcomeMember {
			t.Errorf("joined twice: %+v", res)
		}
		wantVoters(t, leader, nodes[0], nodes[1], nodes[2], n4)
		if _, err := n4.ReadIndex(soon(t)); err != nil {
			t.Fatal(err)
		}
		eventually(t, "four client addresses", func() bool {
			var addresses []string
			for _, m := range rest[1].KnownMembers() {
				addresses = append(addresses, m.Client)
			}
			return slices.Equal(addresses, []string{"n1:9876", "n2:9876", "n3:9876", "n4:9876"})
		})
		if !slices.Contains(n4.applier.All(), "a") {
			t.Error("the newcomer lacks what was there before")
		}
		res, err := n4.Remove(soon(t), rest[0].cfg.NodeID, false)
		if err != nil || res.VotersBefore != 4 || res.VotersAfter != 3 || res.Reachable != 3 {
			t.Errorf("removed: %+v, %v", res, err)
		}
		wantRemoved(t, rest[0])
		// The leader can also remove itself.
		if _, err := leader.Remove(soon(t), leader.cfg.NodeID, false); err != nil {
			t.Fatalf("the leader removes itself: %v", err)
		}
		wantRemoved(t, leader)
		propose(t, n4, "b")
		wantVoters(t, n4, rest[1], n4)
		if res, err := n4.Remove(soon(t), rest[1].MemberID(), false); err != nil || res.VotersAfter != 1 {
			t.Errorf("down to one: %+v, %v", res, err)
		}
		_, err = n4.Remove(soon(t), "n4", true)
		wantRefused(t, err, "last peer")
	})
}

// TestNewcomerNeedsAnAdmin promises that a peer cannot make itself a member, even if it knows the addresses of all members.
func TestNewcomerNeedsAnAdmin(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		propose(t, leader, "secret")
		var log bytes.Buffer
		n4 := newWaitingPeer(t, "n4", func(c *Config) {
			c.Join = []string{nodes[0].cfg.Advertise, nodes[1].cfg.Advertise, nodes[2].cfg.Advertise}
			c.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, Mutex: new(sync.Mutex)})
		})
		for _, n := range nodes {
			for _, kind := range []transport.Kind{transport.KindPropose, transport.KindChange} {
				if a, err := n4.network.CallAddress(soon(t), n.cfg.Advertise, kind, nil); err != nil || a.Status != transport.StatusForbidden {
					t.Errorf("kind %d of a newcomer: status %d, %v", kind, a.Status, err)
				}
			}
		}
		if n4.Status().UUID != "" || len(leader.MemberIDs()) != 3 || len(n4.applier.All()) != 0 {
			t.Errorf("it was admitted: members %v", leader.MemberIDs())
		}
		join(t, rest[0], n4, false)
		wantVoters(t, leader, nodes[0], nodes[1], nodes[2], n4)
		n4.Close()
		if strings.Count(log.String(), string(NotAdmitted)) != 1 {
			t.Errorf("the log does not say once what it waits for: %s", log.String())
		}
	})
}

// TestNewcomerThatDisappearsGetsNoVote promises that new peers which disappear before they have caught up do not change the
// quorum.
func TestNewcomerThatDisappearsGetsNoVote(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		for i := range 4 {
			gone := newWaitingPeer(t, fmt.Sprintf("n%d", i+4), nil)
			join(t, rest[0], gone, false)
			gone.Close()
		}
		rest[1].Close()
		propose(t, leader, "after")
		if voters := len(leader.members().Voters()); voters != 3 {
			t.Errorf("%d voters, want 3", voters)
		}
		for i := range 4 {
			if _, err := rest[0].Remove(soon(t), fmt.Sprintf("n%d", i+4), false); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestJoinIsRefused(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		stranger := single(t)
		idle := newWaitingPeer(t, "n4", nil)
		double := newWaitingPeer(t, nodes[0].cfg.NodeID, nil)
		elsewhere := newWaitingPeer(t, "n7", func(c *Config) {
			port := c.Advertise[strings.LastIndexByte(c.Advertise, ':'):]
			c.Advertise = "host" + port
		})
		tests := map[string]struct {
			req  api.JoinRequest
			want string
		}{
			"no address":          {api.JoinRequest{ID: "n4", Address: "n4"}, string(BadAddress)},
			"nobody there":        {api.JoinRequest{ID: "n4", Address: hostIP + ":1"}, string(Unreachable)},
			"unknown name":        {api.JoinRequest{ID: "n4", Address: "no-such-host.invalid:9875"}, "does not resolve"},
			"another cluster":     {api.JoinRequest{ID: "n1", Address: stranger.cfg.Advertise, Replace: true}, "another cluster"},
			"another node":        {api.JoinRequest{ID: "n6", Address: idle.cfg.Advertise}, "is node n4, not n6"},
			"node id of a member": {api.JoinRequest{ID: nodes[0].cfg.NodeID, Address: double.cfg.Advertise}, string(NodeInUse)},
			"calls itself other":  {api.JoinRequest{ID: "n7", Address: strings.Replace(elsewhere.cfg.Advertise, "host", hostIP, 1)}, "different address, host"},
		}
		for name, tt := range tests {
			t.Log(name)
			for _, at := range []*testNode{leader, rest[0]} {
				_, err := at.Join(soon(t), tt.req)
				wantRefused(t, err, tt.want)
			}
		}
		wantVoters(t, leader, nodes...)
		for _, n := range []*testNode{idle, double, elsewhere} {
			if n.Status().UUID != "" {
				t.Errorf("%s was admitted", n.cfg.NodeID)
			}
		}
	})
}

func TestWipedPeerComesBackByReplace(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		lost := rest[0]
		lost.Close()
		if err := os.RemoveAll(lost.cfg.DataDir); err != nil {
			t.Fatal(err)
		}
		back := reopen(t, lost) // the peer starts with an empty data directory and the same settings as before
		if said := problemAt(back); !strings.Contains(said, string(LostDirectory)) {
			t.Errorf("the wiped peer says %q", said)
		}
		_, err := rest[1].Join(soon(t), api.JoinRequest{ID: back.cfg.NodeID, Address: back.cfg.Advertise})
		wantRefused(t, err, string(NodeInUse))
		if res := join(t, rest[1], back, true); res.VotersAfter != 3 {
			t.Errorf("%+v, want three voters as before", res)
		}
		wantVoters(t, leader, leader, rest[1], back)
		propose(t, back, "back")
	})
}

func TestReplaceAtAnotherAddress(t *testing.T) {
	for name, running := range map[string]bool{"old one runs": true, "old one is lost": false} {
		t.Run(name, simulated(func(t *testEnv) {
			nodes := three(t)
			leader, rest := leaderOf(t, nodes...)
			old := rest[0]
			if !running {
				old.Close()
			}
			newcomer := newWaitingPeer(t, old.cfg.NodeID, nil)
			join(t, rest[1], newcomer, true)
			wantVoters(t, leader, leader, rest[1], newcomer)
			if running {
				wantRemoved(t, old)
			}
			propose(t, newcomer, "x")
		}))
	}
}

func TestLoneServerGrows(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n1 := single(t)
		propose(t, n1, "a")
		n2 := newWaitingPeer(t, "n2", nil)
		if res := join(t, n1, n2, false); res.VotersAfter != 2 {
			t.Errorf("%+v", res)
		}
		wantVoters(t, n1, n1, n2)
	})
}

func TestTwoAdminsAtOnce(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, _ := leaderOf(t, nodes...)
		before := leader.Node.applier.Now().Conf.Index
		remove := func(n *testNode) error {
			return leader.writes.ChangeMembers(soon(t), before, writes.Change{Command: raft.RemoveServer, ID: raft.ServerID(n.MemberID())})
		}
		var errs [2]error
		var wg sync.WaitGroup
		var others []*testNode
		for _, n := range nodes {
			if n != leader {
				others = append(others, n)
			}
		}
		for i := range errs {
			wg.Go(func() { errs[i] = remove(others[i]) })
		}
		wg.Wait()
		if (errs[0] == nil) == (errs[1] == nil) {
			t.Fatalf("%v and %v: want one of them to be told about the other", errs[0], errs[1])
		}
		wantRefused(t, errors.Join(errs[0], errs[1]), string(MembersChanged))
		if left := len(leader.MemberIDs()); left != 2 {
			t.Errorf("%d members left", left)
		}
	})
}

func TestRemoveKeepsTheMajority(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		rest[0].Close()
		// One of the three voters is stopped. The cluster must refuse to remove a running voter, because only one of the other
		// two would still answer.
		_, err := rest[1].Remove(soon(t), rest[1].cfg.NodeID, false)
		wantRefused(t, err, "would lose quorum", string(NoMajority))
		_, err = rest[1].Remove(soon(t), "nobody", false)
		wantRefused(t, err, `unknown member "nobody"`, "n1, n2, n3")
		wantVoters(t, leader, nodes...)
		if _, err := rest[1].Remove(soon(t), rest[0].cfg.NodeID, false); err != nil {
			t.Errorf("removing the one that is down: %v", err)
		}
	})
}

func TestTransfer(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, rest := leaderOf(t, nodes...)
		if res, err := rest[0].Transfer(soon(t), rest[0].cfg.NodeID); err != nil || res.Outcome != api.OutcomeLeads {
			t.Fatalf("%+v, %v", res, err)
		}
		eventually(t, "it leads", rest[0].IsLeader)
		if res, err := rest[0].Transfer(soon(t), rest[0].cfg.NodeID); err != nil || res.Outcome != api.OutcomeLedBefore {
			t.Errorf("to itself: %+v, %v", res, err)
		}
		if _, err := rest[0].Transfer(soon(t), ""); err != nil {
			t.Errorf("to anybody: %v", err)
		}
		eventually(t, "somebody else leads", func() bool { return leader.IsLeader() || rest[1].IsLeader() })
		rest[0].Close()
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		now, _ := leaderOf(t, leader, rest[1])
		_, err := now.Transfer(ctx, rest[0].cfg.NodeID)
		wantRefused(t, err, "did not take over the leadership")
		isolated := single(t)
		_, err = isolated.Transfer(ctx, "")
		wantRefused(t, err, "no other voter")
	})
}
