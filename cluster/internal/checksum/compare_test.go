package checksum

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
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

func parseRound(round string, voters int) (all applier.Members, sums checksums) {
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
