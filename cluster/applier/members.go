package applier

import (
	"cmp"
	"slices"
	"strings"

	"github.com/hashicorp/raft"
)

// Members are the servers of one Raft configuration, sorted by member ID. The list is never modified.
type Members []raft.Server

func MembersOf(c raft.Configuration) Members {
	return slices.SortedFunc(slices.Values(c.Servers), func(a, b raft.Server) int { return cmp.Compare(a.ID, b.ID) })
}

// Find returns the member with the given member ID.
func (m Members) Find(member string) (raft.Server, bool) {
	return m.First(func(s raft.Server) bool { return string(s.ID) == member })
}

func (m Members) Has(member string) bool {
	_, ok := m.Find(member)
	return ok
}

// WithAddress returns the member with the given peer address.
func (m Members) WithAddress(address string) (raft.Server, bool) {
	return m.First(func(s raft.Server) bool { return string(s.Address) == address })
}

func (m Members) First(match func(raft.Server) bool) (raft.Server, bool) {
	if i := slices.IndexFunc(m, match); i >= 0 {
		return m[i], true
	}
	return raft.Server{}, false
}

func (m Members) Voters() Members {
	return m.Only(func(s raft.Server) bool { return s.Suffrage == raft.Voter })
}

func (m Members) Without(member string) Members {
	return m.Only(func(s raft.Server) bool { return string(s.ID) != member })
}

func (m Members) Only(match func(raft.Server) bool) (out Members) {
	for _, s := range m {
		if match(s) {
			out = append(out, s)
		}
	}
	return out
}

// Majority returns how many members are a majority of m.
func (m Members) Majority() int { return len(m)/2 + 1 }

func (m Members) IDs() (ids []string) {
	for _, s := range m {
		ids = append(ids, string(s.ID))
	}
	return ids
}

// NodeOf returns the node ID in a member ID. A member ID consists of the node ID, which the operator has chosen, and a
// random part, which was made together with the data directory.
func NodeOf[ID ~string](member ID) string {
	if node, _, _ := strings.CutLast(string(member), "-"); node != "" {
		return node
	}
	return string(member)
}
