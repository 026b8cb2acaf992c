package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/machine"
	"namesrv/internal/wait"
)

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

func parseRound(round string, voters int) (all machine.Members, sums checksums) {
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
		before, _ := leader.Node.comparison.get()
		leader.compare(t.Context())
		results = nil
		for _, n := range nodes {
			if last, _ := n.Node.comparison.get(); isNewer(last, before) && n.Comparison().NotCompared == notCompared {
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
			for wait.Sleep(ctx, time.Millisecond) {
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
	rest[0].machine.Mu.Lock()
	rest[0].machine.HashTime = 4500 * time.Millisecond
	rest[0].machine.Mu.Unlock()
	other := time.AfterFunc(5200*time.Millisecond, func() { _, _ = leader.Members(t.Context()) })
	defer other.Stop()
	if sums := leader.askChecksums(t.Context(), leader.members()); sums[rest[0].MemberID()] == nil {
		t.Errorf("no checksum of the slow member: %v", sums)
	}
}
