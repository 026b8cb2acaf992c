package cluster

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/machine"
)

// enoughAgree asks all members at the same time, and reports whether at least the needed number of them agree. As soon
// as the result is certain, it cancels the remaining calls.
func enoughAgree(ctx context.Context, m machine.Members, needed int, ask func(context.Context, raft.Server) bool) bool {
	return new(quickest).enoughAgree(ctx, m, needed, ask)
}

const (
	othersAfter = 2 * time.Millisecond // how long the quickest members have for their answers before the others are asked, too
	askAllEvery = 64                   // one of so many questions goes to all members, because another may have become the quickest
)

// quickest remembers which members were the first to agree to a question that is asked very often.
type quickest struct {
	questions atomic.Uint64
	last      atomic.Pointer[[]raft.ServerID]
}

// enoughAgree is like the function of that name, but first asks only the members that were enough the last time. It asks the
// others as soon as one of these is late or does not agree.
func (q *quickest) enoughAgree(ctx context.Context, m machine.Members, needed int, ask func(context.Context, raft.Server) bool) bool {
	if needed <= 0 {
		return true
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers := make(chan raft.ServerID, len(m)) // "" for a member that does not agree
	askAll := func(some machine.Members) {
		for _, s := range some {
			go func() {
				if !ask(ctx, s) {
					s.ID = ""
				}
				answers <- s.ID
			}()
		}
	}
	first, others := q.split(m, needed)
	askAll(first)
	var agreed []raft.ServerID
	for left, late := len(m), time.After(othersAfter); len(agreed) < needed; {
		if len(agreed)+left < needed {
			return false
		}
		select {
		case id := <-answers:
			if left--; id != "" {
				agreed = append(agreed, id)
				continue
			}
		case <-late:
		case <-ctx.Done():
			return false
		}
		askAll(others)
		others = nil
	}
	q.last.Store(&agreed)
	return true
}

// split returns the members to ask first, and the others.
func (q *quickest) split(m machine.Members, needed int) (first, others machine.Members) {
	last := q.last.Load()
	for _, s := range m {
		if last != nil && slices.Contains(*last, s.ID) {
			first = append(first, s)
		} else {
			others = append(others, s)
		}
	}
	if q.questions.Add(1)%askAllEvery == 0 || len(first) < needed {
		return m, nil
	}
	return first, others
}

// findByID finds a member by its member ID or by its node ID. It returns an error if several members have this node ID.
func findByID(m machine.Members, id string) (raft.Server, error) {
	if s, ok := m.Find(id); ok {
		return s, nil
	}
	var nodes []string
	for _, s := range m {
		nodes = append(nodes, nodeOf(s.ID))
	}
	switch found := m.Only(func(s raft.Server) bool { return nodeOf(s.ID) == id }); len(found) {
	case 1:
		return found[0], nil
	case 0:
		return raft.Server{}, refusal("", "no member is called %q: there are %s", id, strings.Join(nodes, ", "))
	default:
		return raft.Server{}, refusal("", "%q is the node ID of several members: name one of %s", id, strings.Join(found.IDs(), ", "))
	}
}

func nodeOf[ID ~string](member ID) string { return machine.NodeOf(string(member)) }

// NodeID returns the node ID in a member ID.
func NodeID(member string) string { return nodeOf(member) }
