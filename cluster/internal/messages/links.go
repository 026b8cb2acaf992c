package messages

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/tasks"
	"namesrv/cluster/transport"
	"namesrv/internal/util/wait"
)

// probeInterval is the time between two attempts to reach a member that has not responded.
const probeInterval = time.Second

// Links knows the members that are running, but that this peer cannot reach directly.
type Links struct {
	m      *Messenger
	ctx    context.Context
	probes tasks.Tracker

	mu      sync.Mutex        // guards the fields below
	probing map[string]bool   // by member ID
	broken  map[string]string // error of the last direct request, by node ID
}

// NewLinks returns a Links that probes until ctx ends.
func NewLinks(ctx context.Context, m *Messenger) *Links {
	return &Links{m: m, ctx: ctx, probing: make(map[string]bool), broken: make(map[string]string)}
}

// Wait returns when all probes have ended.
func (l *Links) Wait() { l.probes.Wait() }

// Broken implements cluster.Node.BrokenLinks.
func (l *Links) Broken() map[string]string {
	l.CheckAll()
	l.mu.Lock()
	defer l.mu.Unlock()
	return maps.Clone(l.broken)
}

// CheckAll starts to check the links to all members. Two replicas need no link between them.
func (l *Links) CheckAll() {
	state := l.m.State()
	isReplica := state.Replicas().Has(l.m.Self)
	for _, s := range l.m.Raft.Members().Without(l.m.Self) {
		needsLink := !isReplica || !state.IsReplica(s)
		if member := string(s.ID); needsLink && l.ctx.Err() == nil && l.begin(member) {
			l.probes.Go(func() { l.probe(member) })
		}
	}
}

// probe sends direct requests to a member until it responds or is removed. The link counts as broken if a relayed message
// has arrived between two direct requests that have failed. One failure is not enough, because the member may just have
// been started or resumed.
func (l *Links) probe(member string) {
	defer l.end(member)
	for isRunning := false; ; {
		s, isMember := l.m.Raft.Members().Find(member)
		if !isMember {
			return
		}
		err := l.callDirectly(s)
		if err == nil {
			return
		}
		if isRunning {
			l.set(member, err)
		}
		if isRunning = l.respondsOnAnyPath(member); !isRunning {
			l.set(member, nil)
		}
		if !wait.Sleep(l.ctx, probeInterval) {
			return
		}
	}
}

// callDirectly waits as long as a read would, so that a member that is only busy does not fail.
func (l *Links) callDirectly(s raft.Server) error {
	ctx, cancel := context.WithTimeout(l.ctx, l.m.Limits.Isolation)
	defer cancel()
	_, err := l.m.Peers.Call(ctx, s, transport.KindTerm, nil)
	if errors.Is(err, context.DeadlineExceeded) {
		return errors.New("timed out waiting for a response")
	}
	return err
}

// respondsOnAnyPath sends an empty message. An error from the member counts as a response.
func (l *Links) respondsOnAnyPath(member string) bool {
	ctx, cancel := context.WithTimeout(l.ctx, l.m.Limits.Isolation)
	defer cancel()
	_, err := l.m.Call(ctx, member, nil)
	return !errors.Is(err, errs.ErrUnreachable)
}

// begin reports whether the caller is the only one that probes a member. If so, it must call end.
func (l *Links) begin(member string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	isFirst := !l.probing[member]
	l.probing[member] = true
	return isFirst
}

func (l *Links) end(member string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.probing, member)
	delete(l.broken, applier.NodeOf(member))
}

// set records why the link to a member is broken. nil means that it is not known to be broken.
func (l *Links) set(member string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		delete(l.broken, applier.NodeOf(member))
	} else {
		l.broken[applier.NodeOf(member)] = err.Error()
	}
}
