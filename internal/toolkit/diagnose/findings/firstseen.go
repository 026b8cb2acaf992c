package findings

import (
	"maps"
	"sync"
	"time"
)

// FirstSeen remembers when each problem was first noticed. Its methods can be called from any goroutine.
type FirstSeen struct {
	mu    sync.Mutex           // guards the fields below
	since map[uint64]time.Time // time at which each problem was first noticed, by Finding.ID

	lastPeers connections

	// byRule contains the last results of the rules with ReadsTopics, for these tables and client addresses.
	tables    any
	addresses string
	byRule    map[string][]Finding
	sums      topicTotals // what these rules have left in their snapshot
}

// findLocked applies rules to an input.
func (h *FirstSeen) findLocked(in *Input, rules []Rule) (all []Finding) {
	if in.Tables == nil || in.Tables != h.tables || in.ClientAddresses() != h.addresses {
		h.tables, h.addresses, h.byRule = in.Tables, in.ClientAddresses(), make(map[string][]Finding)
	} else {
		in.topicTotals = h.sums // web pages apply a rule to one topic of the input, and need the sums of all
	}
	orders, redacted := in.Orders, withoutValues(in.Orders)
	defer func() { in.Orders = orders }()
	for _, rule := range rules {
		in.Orders = redacted
		if rule.ReadsKV {
			in.Orders = orders
		}
		found, known := h.byRule[rule.Name]
		if !known {
			found = rule.apply(in)
		}
		if rule.ReadsTopics {
			h.byRule[rule.Name] = found
		}
		all = append(all, found...)
	}
	h.sums = in.topicTotals
	return all
}

// Check applies all rules to an input, and returns the problems that have lasted long enough to be reported. It also
// needs the results of FirstSeen.Since at the other peers. With these, all peers report the same start time of a problem,
// even after a restart.
func (h *FirstSeen) Check(in *Input, others ...map[uint64]time.Time) []Finding {
	h.mu.Lock()
	defer h.mu.Unlock()
	others = append(others, h.since)
	h.lastPeers = h.lastPeers.updated(in)
	in.lastPeers, in.downSince = h.lastPeers, make(map[string]time.Time)
	for _, id := range in.downPeers() {
		down := Finding{Rule: MemberDown, About: about(kindPeer, id)}
		in.downSince[id] = earliest(down.ID(), in.Now, others...)
	}
	next := make(map[uint64]time.Time)
	var reported []Finding
	for _, f := range h.findLocked(in, Rules()) {
		id := f.ID()
		if f.Since.IsZero() {
			f.Since = earliest(id, in.Now, others...)
		}
		next[id] = f.Since
		if in.Now.Sub(f.Since) >= f.lasting {
			reported = append(reported, in.markWaiting(f))
		}
	}
	h.since = next
	return shortened(reported)
}

// connections lists the peers to which each broker was last seen connected. It is immutable.
type connections map[brokerAt][]string

type brokerAt struct{ name, address string }

// updated returns the connections of an input. Disconnected and dead brokers keep their last entry.
func (c connections) updated(in *Input) connections {
	next := make(connections, len(c))
	for _, d := range in.Died {
		key := brokerAt{d.Name, d.Address}
		next[key] = c[key]
	}
	for _, g := range in.Groups {
		for _, b := range g.Brokers {
			key := brokerAt{g.Name, b.Address}
			next[key] = c[key]
			if len(b.Peers) > 0 {
				next[key] = b.Peers
			}
		}
	}
	return next
}

func earliest(id uint64, first time.Time, lists ...map[uint64]time.Time) time.Time {
	for _, since := range lists {
		if t, known := since[id]; known && t.Before(first) {
			first = t
		}
	}
	return first
}

// Since returns when each current problem was first noticed, including problems that are not reported yet. The keys are
// the results of Finding.ID.
func (h *FirstSeen) Since() map[uint64]time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	return maps.Clone(h.since)
}
