package cluster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
)

func checksumNow(t *testing.T, m *machine) *clusterpb.ChecksumReply {
	t.Helper()
	taken, takeNow, err := m.wantCheckpoint(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	takeNow()
	reply, err := (<-taken).checksum()
	if err != nil {
		t.Fatal(err)
	}
	return reply
}

// TestChecksumCoversTheMembers promises that the checksum includes the state of this package, survives a snapshot, and
// is the same in all releases with the same checksumVersion.
func TestChecksumCoversTheMembers(t *testing.T) {
	filled := func(member string, change func(*state)) *machine {
		m := newMachine(new(listMachine), member, 0, func(error) {})
		m.app.Apply(1, time.Time{}, "init")
		m.StoreConfiguration(7, raft.Configuration{Servers: []raft.Server{{ID: "n1-1", Address: "a:1"}}})
		m.changeState(func(s *state) {
			s.cluster, s.peers = "uuid", map[string]*clusterpb.Peer{"n1-1": {Member: "n1-1", Node: "n1", Client: "a:2", Admin: "a:3", Version: "1"}}
			change(s)
		})
		return m
	}
	want := checksumNow(t, filled("n1-1", func(*state) {}))
	if got := fmt.Sprintf("%x", want.Sum); got != map[int]string{1: "e21b6604f7498e2ac000351428d330946382f6ea28a6c04c1010146341cd0849"}[checksumVersion] {
		t.Errorf("checksum %s: if this is intended, raise checksumVersion and add the checksum here", got)
	}
	restored := newMachine(new(listMachine), "n2-1", 0, func(error) {})
	if err := restored.Restore(io.NopCloser(bytes.NewReader(imageOf(t, filled("n1-1", func(*state) {}))))); err != nil {
		t.Fatal(err)
	}
	if got := checksumNow(t, restored); !proto.Equal(got, want) {
		t.Errorf("another member has %v after a snapshot, want %v", got, want)
	}
	for what, change := range map[string]func(*state){
		"cluster": func(s *state) { s.cluster = "other" },
		"level":   func(s *state) { s.level++ },
		"address": func(s *state) { s.peers["n1-1"].Client = "b:2" },
		"vote":    func(s *state) { s.conf.members[0].Suffrage = raft.Nonvoter },
	} {
		if proto.Equal(checksumNow(t, filled("n1-1", change)), want) {
			t.Errorf("the checksum does not cover the %s", what)
		}
	}
}

// TestJudge runs several comparisons in a row. Each letter of a round is the checksum of one member, and "-" is a member
// that does not answer. A capital letter is a checksum at another index, and "v" one with another version.
func TestJudge(t *testing.T) {
	for _, tt := range []struct {
		name, rounds                 string
		voters                       int
		compared, outvoted, disputed string
	}{
		{"equal", "aaa", 3, "123", "", ""},
		{"one differs", "baa", 3, "123", "1", ""},
		{"all differ", "abc", 3, "123", "", "123"},
		{"two differ and one is down", "ab-", 3, "12", "", "12"},
		{"one is behind", "Baa", 3, "23", "", ""},
		{"another version", "aav", 3, "12", "", ""},
		{"nothing to compare", "aBv", 3, "", "", ""},
		{"two of five are no majority", "aab--", 5, "123", "", "123"},
		{"learners do not vote", "abb", 2, "123", "", "123"},
		{"a learner is outvoted", "aabbb", 2, "12345", "345", ""},
		{"the outvoted member is down", "aab aa-", 3, "12", "3", ""},
		{"another member is down", "aab a-b", 3, "13", "3", ""},
		{"nobody answers", "aab ---", 3, "", "3", ""},
		{"equal again", "aab aaa", 3, "123", "", ""},
		{"removed", "aab aa", 2, "12", "", ""},
		{"a dispute stays", "ab- a--", 3, "", "", "12"},
		{"a dispute stays while one side is down", "ab- a-a", 3, "13", "", "2"},
		{"a dispute is decided", "ab- aba", 3, "123", "2", ""},
		{"one member is left", "ab -", 1, "", "", ""},
	} {
		var last *clusterpb.Comparison
		for round := range strings.FieldsSeq(tt.rounds) {
			all, sums := parseRound(round, tt.voters)
			last = judge(last, sums.comparable(all), all)
		}
		got := []string{strings.Join(last.Compared, ""), strings.Join(last.Outvoted, ""), strings.Join(last.Disputed, "")}
		if want := []string{tt.compared, tt.outvoted, tt.disputed}; !slices.Equal(got, want) {
			t.Errorf("%s: compared, outvoted and disputed are %q, want %q", tt.name, got, want)
		}
	}
}

func parseRound(round string, voters int) (all members, sums checksums) {
	sums = make(checksums)
	for i, letter := range round {
		s := raft.Server{ID: raft.ServerID(fmt.Sprint(i + 1))}
		if i >= voters {
			s.Suffrage = raft.Nonvoter
		}
		all = append(all, s)
		reply := &clusterpb.ChecksumReply{Version: 1, Index: 9, Sum: []byte{byte(letter)}}
		switch {
		case letter == '-':
			continue
		case letter == 'v':
			reply.Version++
		case letter < 'a':
			reply.Index--
		}
		sums[string(s.ID)] = reply
	}
	return all, sums
}

// compareUntil runs comparisons until all the given nodes show a result in which the given number of members is missing.
// It returns the result of each node.
func compareUntil(t *testing.T, notCompared int, nodes ...*testNode) (results []Comparison) {
	t.Helper()
	eventuallyWithin(t, time.Minute, "a complete comparison", func() bool {
		leader, _ := leaderOf(t, nodes...)
		before, _ := leader.Node.machine.comparison.get()
		leader.compare(t.Context())
		results = nil
		for _, n := range nodes {
			if last, _ := n.Node.machine.comparison.get(); isNewer(last, before) && n.Comparison().NotCompared == notCompared {
				results = append(results, n.Comparison())
			}
		}
		return len(results) == len(nodes)
	})
	return results
}

func checkOutvoted(t *testing.T, when string, results []Comparison, want ...string) {
	t.Helper()
	for _, c := range results {
		if c.Disputed || !slices.Equal(c.Outvoted, want) {
			t.Errorf("%s: %+v, want %v outvoted", when, c, want)
		}
	}
}

// TestComparisonUnderWrites promises that members are compared while the log grows, that the leader can be outvoted, and
// that the difference stays known when this leader stops.
func TestComparisonUnderWrites(t *testing.T) {
	t.Parallel()
	nodes := three(t)
	leader, rest := leaderOf(t, nodes...)
	var writers sync.WaitGroup
	defer writers.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for _, n := range rest {
		writers.Go(func() {
			for sleep(ctx, time.Millisecond) {
				_, _ = n.Propose(ctx, []byte("write"))
			}
		})
	}
	before := leader.Applied()
	results := compareUntil(t, 0, nodes...)
	checkOutvoted(t, "healthy", results)
	if results[0].Index <= before {
		t.Errorf("compared at index %d, but the writes began at %d", results[0].Index, before)
	}
	leader.machine.Apply(0, time.Time{}, "only here")
	checkOutvoted(t, "after the change", compareUntil(t, 0, nodes...), leader.MemberID())
	leader.Close()
	checkOutvoted(t, "under the next leader", compareUntil(t, 1, rest...), leader.MemberID())
}

// TestComparisonWhenIdle promises that a comparison needs no log entry, and that a leader without an earlier result gets
// it from the other members.
func TestComparisonWhenIdle(t *testing.T) {
	t.Parallel()
	nodes := three(t)
	checkOutvoted(t, "healthy", compareUntil(t, 0, nodes...))
	leader, rest := leaderOf(t, nodes...)
	term, last := leader.lastEntry()
	rest[0].machine.Apply(0, time.Time{}, "only here")
	checkOutvoted(t, "after the change", compareUntil(t, 0, nodes...), rest[0].MemberID())
	if nowTerm, now := leader.lastEntry(); nowTerm == term && now != last {
		t.Errorf("the log grew from %d to %d", last, now)
	}
	rest[0].Close()
	leader.Close()
	restarted := reopen(t, leader)
	eventually(t, "the restarted member leads", func() bool {
		if rest[1].IsLeader() {
			_ = rest[1].HandOver(soon(t))
		}
		return restarted.IsLeader()
	})
	checkOutvoted(t, "after a restart", compareUntil(t, 1, restarted, rest[1]), rest[0].MemberID())
}

// TestSlowChecksum promises that a checksum may take longer than a connection may be silent, while the leader sends other
// requests.
func TestSlowChecksum(t *testing.T) {
	t.Parallel()
	nodes := three(t)
	leader, rest := leaderOf(t, nodes...)
	rest[0].machine.mu.Lock()
	rest[0].machine.hashTime = 4500 * time.Millisecond
	rest[0].machine.mu.Unlock()
	other := time.AfterFunc(5200*time.Millisecond, func() { _, _ = leader.Members(t.Context()) })
	defer other.Stop()
	if sums := leader.askChecksums(t.Context(), leader.members()); sums[rest[0].MemberID()] == nil {
		t.Errorf("no checksum of the slow member: %v", sums)
	}
}
