package cluster

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/health"
	"namesrv/cluster/peer"
	"namesrv/internal/wait"
)

// linkPause is the time between two attempts to reach a member that has not answered.
const linkPause = time.Second

// linkWatch knows the members that this peer cannot reach directly, although they run.
type linkWatch struct {
	mu      sync.Mutex           // this mutex guards the fields below
	probing map[string]bool      // IDs of the members for which probeLink runs
	broken  map[string]string    // error of the last direct request, by node ID
	narrow  map[string]time.Time // when a link has last lost a large request, but not a small one, by node ID
}

// BrokenLinks returns the members that answer only if a third member passes the request on. The keys are node IDs, and
// the values are the errors of direct requests. BrokenLinks does not wait: it begins to check all other links, and later
// calls have the result.
func (n *Node) BrokenLinks() map[string]string {
	n.probeLinks()
	n.links.mu.Lock()
	defer n.links.mu.Unlock()
	return maps.Clone(n.links.broken)
}

// probeLinks begins to check the links to all members. Two replicas need no link between them.
func (n *Node) probeLinks() {
	state, isReplica := n.machine.Now(), n.IsReplica()
	for _, s := range n.state.Members().Without(n.MemberID()) {
		if member := string(s.ID); n.ctx.Err() == nil && !(isReplica && state.IsReplica(s)) && n.links.begin(member) {
			n.wg.Go(func() { n.probeLink(member) })
		}
	}
}

// probeLink sends direct requests to a member until it answers or is removed. The link counts as broken if the member has
// answered [Node.Ask] between two direct requests that have failed. One failure is not enough, because the member may
// just have been started or resumed.
func (n *Node) probeLink(member string) {
	defer n.links.end(member)
	for runs := false; ; {
		s, isMember := n.state.Members().Find(member)
		if !isMember {
			return
		}
		err := n.callDirectly(s)
		if err == nil {
			return
		}
		if runs {
			n.links.set(member, err)
		}
		if runs = n.answersAnyhow(member); !runs {
			n.links.set(member, nil)
		}
		if !wait.Sleep(n.ctx, linkPause) {
			return
		}
	}
}

// callDirectly waits for an answer as long as a read would, so that a member that is only busy does not fail.
func (n *Node) callDirectly(s raft.Server) error {
	ctx, cancel := context.WithTimeout(n.ctx, n.limits.Alone)
	defer cancel()
	_, err := n.peers.Call(ctx, s, peer.KindTerm, nil)
	if errors.Is(err, context.DeadlineExceeded) {
		return errors.New("no answer in time")
	}
	return err
}

// answersAnyhow reports whether a member answers an empty message on any path. An error is an answer, too.
func (n *Node) answersAnyhow(member string) bool {
	ctx, cancel := context.WithTimeout(n.ctx, n.limits.Alone)
	defer cancel()
	_, err := n.Ask(ctx, member, nil)
	return !errors.Is(err, ErrUnreachable)
}

// begin reports whether the caller is the only one that checks the link to a member. If so, it must call end.
func (w *linkWatch) begin(member string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.probing == nil {
		w.probing, w.broken = make(map[string]bool), make(map[string]string)
	}
	first := !w.probing[member]
	w.probing[member] = true
	return first
}

func (w *linkWatch) end(member string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.probing, member)
	delete(w.broken, nodeOf(member))
}

// set stores why the link to a member is broken; nil = it is not known to be broken.
func (w *linkWatch) set(member string, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil {
		delete(w.broken, nodeOf(member))
	} else {
		w.broken[nodeOf(member)] = err.Error()
	}
}

func (w *linkWatch) setNarrow(node string, is bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.narrow == nil {
		w.narrow = make(map[string]time.Time)
	}
	if delete(w.narrow, node); is {
		w.narrow[node] = time.Now()
	}
}

// NarrowLinks returns the sorted node IDs of the voters to which small requests have lately passed, but large ones have not.
func (n *Node) NarrowLinks() (nodes []string) {
	n.links.mu.Lock()
	defer n.links.mu.Unlock()
	maps.DeleteFunc(n.links.narrow, func(_ string, at time.Time) bool { return time.Since(at) > health.TroubleTime })
	return slices.Sorted(maps.Keys(n.links.narrow))
}
