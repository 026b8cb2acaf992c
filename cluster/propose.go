package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
)

// Propose writes a command to the log, directly or through the leader. It returns the result once this peer's own state
// machine has applied the command.
//
// After [ErrNoLeader], [ErrTooLarge], [ErrTooNew] and [ErrInvalidEntry], the command was certainly not applied. After
// [ErrUnknownOutcome] or the error of the context, nobody knows whether it was or will be applied. Propose never sends
// a command twice. A command that is still waiting when Propose returns cannot be logged after a newer one, unless the
// caller has cancelled the context before its deadline.
func (n *Node) Propose(ctx context.Context, command []byte) ([]byte, error) {
	began := time.Now()
	e, err := machine.NewEntry(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_APP, Payload: command})
	var res []byte
	if err == nil {
		res, err = n.propose(ctx, e)
	}
	if failure := n.disk.Failure(); failure != nil && errors.Is(err, ErrUnknownOutcome) {
		err = fmt.Errorf("%w; this peer is alone, because %s", ErrUnknownOutcome, health.CauseOf(failure).Clause())
	}
	n.metrics.countProposal(began, err)
	return res, err
}

// ProposeInTerm writes a command to the log. It fails if this node is not the leader. The command has an effect only if
// it is logged in the given Raft term. Otherwise, ProposeInTerm returns an error, such as [ErrFenced]. A former leader
// that does not know yet that it was replaced can therefore change nothing.
func (n *Node) ProposeInTerm(ctx context.Context, term uint64, command []byte) ([]byte, error) {
	e, err := machine.NewEntry(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_APP, Payload: command, Term: term})
	if err != nil {
		return nil, err
	}
	_, res, err := n.applyAsLeader(ctx, e)
	return res, err
}

// propose writes an entry to the log, and waits until this peer has applied it. It tries again only if the entry was
// certainly not logged.
func (n *Node) propose(ctx context.Context, e machine.Entry) ([]byte, error) {
	for {
		if err := n.health.Unavailable(); err != nil {
			return nil, err
		}
		index, res, err := n.proposeOnce(ctx, e)
		if err == nil {
			if err := n.awaitApplied(ctx, index); err != nil {
				return nil, fmt.Errorf("%w: committed as log entry %d, not applied here in time", ErrUnknownOutcome, index)
			}
			return res, nil
		}
		if !errors.Is(err, ErrNoLeader) {
			return nil, err
		}
		n.health.Await(ctx, n.clock.Now(), err)
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%w: %w", ErrNoLeader, ctx.Err())
		}
	}
}

// awaitApplied waits until this peer has applied a log entry, or its disk has failed.
func (n *Node) awaitApplied(ctx context.Context, index uint64) error {
	if n.machine.Applied.Get() >= index {
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.disk.Working(), cancel)()
	return n.machine.Applied.Wait(ctx, index)
}

func (n *Node) proposeOnce(ctx context.Context, e machine.Entry) (index uint64, res []byte, err error) {
	r := n.state.raft()
	if r == nil {
		return 0, nil, n.state.NoLeader()
	}
	if r.State() == raft.Leader {
		return n.applyAsLeader(ctx, e)
	}
	return n.forwardToLeader(ctx, r, e)
}

// forwardToLeader sends an entry to the leader. The leader accepts the entry before forwardToLeader returns, or never,
// because it is not valid in a later term or after its deadline.
func (n *Node) forwardToLeader(ctx context.Context, r *raft.Raft, e machine.Entry) (uint64, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, maxForward)
	defer cancel()
	release, err := n.unlogged.admit(ctx, len(e.Raw))
	if err != nil {
		return 0, nil, err
	}
	defer release()
	term := r.CurrentTerm() // read the term before callLeader looks up the leader, so that the leader has the same term or a later one
	raw, err := e.InTerm(term)
	if err != nil {
		return 0, nil, err
	}
	response, err := n.peers.CallLeader(ctx, peer.KindPropose, raw)
	if err != nil {
		if errors.Is(err, ErrUnknownOutcome) {
			n.awaitTermEnd(ctx, term)
		}
		return 0, nil, err
	}
	n.metrics.forwarded.Inc()
	if err := rpc.ErrorIn(response); err != nil {
		return 0, nil, err
	}
	var reply clusterpb.ProposeReply
	if err := proto.Unmarshal(response.Payload, &reply); err != nil {
		return 0, nil, fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	}
	if r.CommitIndex() < reply.Index {
		n.state.running.Load().transport.Committed(ctx, reply.Index, term)
	}
	return reply.Index, reply.Result, nil
}

// maxForward is the longest time that forwarding an entry to the leader may take.
const maxForward = 30 * time.Second

// awaitTermEnd waits until this member's Raft term has changed. It also returns when ctx ends or this member stops.
func (n *Node) awaitTermEnd(ctx context.Context, term uint64) {
	t := time.NewTicker(5 * time.Millisecond)
	defer t.Stop()
	for n.state.raft().CurrentTerm() == term {
		select {
		case <-t.C:
		case <-ctx.Done():
			return
		case <-n.ctx.Done():
			return
		}
	}
}

// applyAsLeader writes an entry to the log as the leader, and waits for its result. It refuses an entry that some peer
// could not apply, because the entry would stop that peer at each start. This check also covers entries that followers
// forward.
func (n *Node) applyAsLeader(ctx context.Context, e machine.Entry) (index uint64, res []byte, err error) {
	if n.ctx.Err() != nil || !n.state.IsRaftLeader() || !n.hasAsked.Load() {
		return 0, nil, ErrNoLeader
	}
	if err := n.checkEntryLevel(e.Envelope); err != nil {
		return 0, nil, err
	}
	release, err := n.unlogged.admit(ctx, len(e.Raw))
	if err != nil {
		return 0, nil, err
	}
	if err := n.machine.Check(e); err != nil {
		release()
		return 0, nil, fmt.Errorf("%w: %w", ErrInvalidEntry, err)
	}
	defer n.machine.ForgetChecked(e)
	return n.unlogged.commit(&proposal{ctx: ctx, suspended: n.disk.Working().Done(), raft: n.state.raft(), data: e.Raw, release: release, isAlone: n.IsSoleMember()})
}

// newOwnEntry returns a log entry that changes the data of package cluster, such as the addresses of a member.
func newOwnEntry(envelope *clusterpb.Envelope, payload proto.Message) (e machine.Entry, err error) {
	if envelope.Payload, err = proto.Marshal(payload); err != nil {
		return machine.Entry{}, fmt.Errorf("encode log entry: %w", err)
	}
	return machine.NewEntry(envelope)
}

// checkEntryLevel returns [ErrTooNew] if some member possibly has a binary that is too old to apply a command. A new
// leader knows this only after it has applied all entries of earlier terms. Until then, checkEntryLevel returns
// [ErrNoLeader], except for commands that every binary can apply.
func (n *Node) checkEntryLevel(e *clusterpb.Envelope) error {
	if e.Kind != clusterpb.Envelope_KIND_APP {
		return nil
	}
	needs := n.cfg.Machine.Needs(e.Payload)
	if needs <= machine.FirstLevel {
		return nil
	}
	if !n.IsLeader() {
		return ErrNoLeader
	}
	return n.levels.check(needs, n.state.Members())
}

// servePropose logs an entry that another member has forwarded. The entry is never forwarded again.
func (n *Node) servePropose(ctx context.Context, req peer.Request) peer.Response {
	if len(req.Payload) > MaxCommand+machine.MaxTermField {
		return rpc.Failure(ErrTooLarge, peer.StatusTooLarge)
	}
	reply := new(clusterpb.ProposeReply)
	envelope, err := decodeForwarded(req)
	if r := n.state.raft(); err == nil && r != nil && envelope.Term != 0 && envelope.Term != r.CurrentTerm() {
		err = fmt.Errorf("%w: the entry was sent to the leader of another term", ErrNoLeader)
	}
	if err == nil {
		reply.Index, reply.Result, err = n.applyAsLeader(ctx, machine.Entry{Raw: req.Payload, Envelope: envelope})
	}
	if errors.Is(err, ErrInvalidEntry) {
		n.log.Warn("refused a log entry of another member", "member", req.From, "because", err)
	}
	if err != nil {
		return rpc.Failure(err, peer.StatusUnknown)
	}
	return rpc.Success(reply)
}

// decodeForwarded decodes a log entry that another member has forwarded. Every error wraps [ErrInvalidEntry].
func decodeForwarded(req peer.Request) (*clusterpb.Envelope, error) {
	envelope, err := machine.DecodeEnvelope(req.Payload)
	if err == nil {
		err = checkForwarded(req.From, envelope)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalidEntry, err)
	}
	return envelope, nil
}

// maxPeerEntry is the maximum size of the addresses that a member announces to the others, in bytes. Every snapshot
// contains these addresses. If they were too large, the snapshot could not be restored.
const maxPeerEntry = 16 << 10

// checkForwarded refuses entries that only the leader itself may write. Other members may forward
// commands of the state machine, and their own addresses.
func checkForwarded(from string, e *clusterpb.Envelope) error {
	switch e.Kind {
	case clusterpb.Envelope_KIND_APP:
		return nil
	case clusterpb.Envelope_KIND_PEER:
		p := new(clusterpb.Peer)
		if err := machine.UnmarshalPayload(e, p); err != nil {
			return err
		}
		if p.Member != from || len(e.Payload) > maxPeerEntry {
			return fmt.Errorf("a member may only announce its own addresses, in at most %d bytes", maxPeerEntry)
		}
		return nil
	}
	return fmt.Errorf("only the leader itself writes entries of kind %v", e.Kind)
}
