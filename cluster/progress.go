package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/health"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/peer"
	"namesrv/internal/fanout"
	"namesrv/internal/wait"
)

// Heartbeats are small and need no disk, so a leader that cannot commit would stay for ever. When anybody has trouble, the voters
// therefore hold a trial: each measures how long it would need to commit a large entry. The leader hands over to one that is much
// faster, whatever the cause. Faults that are equal everywhere change nothing.

const (
	progressCheck = 2 * time.Second

	slowCommit = 500 * time.Millisecond // a leader that is faster stays
	fasterBy   = 4
	never      = time.Hour // stands for the time of a commit that fails

	trialBytes = 12 << 10 // more than a jumbo frame, and no more than TCP sends at once
)

// watchProgress runs at every member, because a trial also tells the doctor which links lose large packets.
func (n *Node) watchProgress() {
	var reconnected time.Time // start of the time alone in which the connections were last closed
	for wait.Sleep(n.ctx, progressCheck) {
		switch term, leads := n.state.raft().CurrentTerm(), n.state.IsRaftLeader(); {
		case leads && n.hasTrouble():
			n.leaveIfSlow(term, &reconnected)
		case !leads && n.health.IsTroubled():
			n.commitTime(n.ctx, 0)
		}
	}
}

// hasTrouble reports whether this leader writes slowly or has an entry that waits, or any voter has had to wait for it or is silent.
func (n *Node) hasTrouble() bool {
	voters, logged := n.state.Members().Voters(), n.state.raft().LastIndex()
	if len(voters) < 3 { // every commit needs all of them
		return false
	}
	hasWaited := func(st *clusterpb.StatusReply) bool { return st == nil || st.Troubled }
	return n.ownWriteTime() >= slowCommit/2 || slices.ContainsFunc(n.statuses.OfAll(n.ctx, voters), hasWaited) ||
		n.state.raft().CommitIndex() < logged && wait.Sleep(n.ctx, slowCommit) && n.state.raft().CommitIndex() < logged
}

// ownWriteTime leaves out old writes, because all disks may have recovered since.
func (n *Node) ownWriteTime() time.Duration {
	if n.disk.WriteTimes().Age > progressCheck+health.ProbeInterval {
		return 0
	}
	return n.WriteTime()
}

// leaveIfSlow hands over the leadership without Raft's transfer, whose steps would each wait for a commit.
func (n *Node) leaveIfSlow(term uint64, reconnected *time.Time) {
	own := n.commitTime(n.ctx, n.ownWriteTime())
	if own < slowCommit {
		return
	}
	n.AfterReadIndex(func(error) {}) // an idle leader would not notice that it is alone
	others := n.state.Members().Voters().Without(n.MemberID())
	next, best := raft.Server{}, (*clusterpb.StatusReply)(nil)
	for i, st := range fanout.Map(others, n.askTrial) {
		if st != nil && time.Duration(st.CommitNanos) < own/fasterBy && st.LastIndex > best.GetLastIndex() {
			next, best = others[i], st
		}
	}
	switch alone := n.health.Alone(); {
	case best != nil && n.state.raft().CurrentTerm() == term && best.Term == term: // a slow leader notices late that it has been replaced
		n.log.Warn("handing over the leadership, because this peer commits much more slowly than another one could", "to", nodeOf(next.ID), "commit", describeCommit(own))
		if err := n.askToTakeOver(next); err != nil {
			n.log.Warn("no other voter takes over the leadership", "error", err)
		}
	case own == never && alone != nil && time.Since(alone.Since) > n.limits.Alone+progressCheck && !alone.Since.Equal(*reconnected):
		*reconnected = alone.Since
		n.network.CloseRaft() // only the old connections of the heartbeats may still work, as when a TLS handshake is too large
	}
}

func describeCommit(d time.Duration) string {
	if d == never {
		return "fails"
	}
	return d.Round(time.Millisecond).String()
}

// commitTime measures how long a majority of the voters needs to get a large entry from this member, and to store it.
func (n *Node) commitTime(ctx context.Context, ownWrite time.Duration) time.Duration {
	voters := n.state.Members().Voters()
	times := fanout.Map(voters.Without(n.MemberID()), func(s raft.Server) time.Duration { return n.echoTime(ctx, s) })
	times = append(times, 0)
	slices.Sort(times)
	return min(ownWrite+times[min(voters.Majority(), len(times))-1], never)
}

// echoTime prefers a connection of its own, because a large request that is lost holds up all later ones.
func (n *Node) echoTime(ctx context.Context, s raft.Server) time.Duration {
	began := time.Now()
	call, hangUp, connectErr := n.network.Connect(ctx, string(s.ID), string(s.Address))
	if connectErr == nil {
		defer hangUp()
	} else { // a TLS handshake is large, too
		n.narrow.setNarrow(nodeOf(s.ID), n.cfg.TLS != nil && time.Since(began) >= n.limits.Request && n.network.HangsUpInTurn(ctx, string(s.Address)))
		call = func(ctx context.Context, kind peer.Kind, payload []byte) (peer.Response, error) {
			return n.peers.Call(ctx, s, kind, payload)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, n.limits.Request)
	defer cancel()
	began = time.Now()
	r, err := call(ctx, peer.KindEcho, make([]byte, trialBytes))
	if connectErr == nil {
		n.narrow.setNarrow(nodeOf(s.ID), errors.Is(err, context.DeadlineExceeded) && n.answersAnew(s))
	}
	switch {
	case err != nil || r.Status == peer.StatusSuspended:
		return never
	case r.Status != peer.StatusOK || len(r.Payload) < 8: // a release before 1.1.0
		return time.Since(began)
	}
	return time.Since(began) + time.Duration(binary.BigEndian.Uint64(r.Payload))
}

func (n *Node) answersAnew(s raft.Server) bool {
	_, hangUp, err := n.network.Connect(n.ctx, string(s.ID), string(s.Address))
	if err == nil {
		hangUp()
	}
	return err == nil
}

// serveEcho names the newest write. The usual time would not do: when all disks become slow at once, that of the leader can rise first.
func (n *Node) serveEcho(req peer.Request) peer.Response {
	if n.disk.IsSuspended() {
		return rpc.Failure(errs.ErrSuspended, peer.StatusError)
	}
	newest := n.disk.WriteTimes().Newest
	return peer.Response{Payload: append(binary.BigEndian.AppendUint64(nil, uint64(newest)), req.Payload...)}
}

// askTrial returns nil if the voter does not tell its time.
func (n *Node) askTrial(s raft.Server) *clusterpb.StatusReply {
	ctx, cancel := context.WithTimeout(n.ctx, 5*n.limits.Request)
	defer cancel()
	call, hangUp, err := n.network.Connect(ctx, string(s.ID), string(s.Address))
	if err != nil {
		return nil
	}
	defer hangUp()
	r, err := call(ctx, peer.KindTrial, nil)
	if st := new(clusterpb.StatusReply); rpc.Decode(r, err, st) == nil {
		return st
	}
	if st, _ := n.statuses.Of(ctx, s, 0); err == nil && st.GetNewestWriteNanos() > 0 && n.levels.knownBy(s.ID) < n.levels.own { // 1.0.0 knows only its disk
		st.CommitNanos, st.Term = st.NewestWriteNanos, n.peers.TermOf(ctx, s)
		return st
	}
	return nil
}

func (n *Node) serveTrial(ctx context.Context) peer.Response {
	newest := n.disk.WriteTimes().Newest
	took := n.commitTime(ctx, newest)
	reply, err := n.statuses.Own()
	if err != nil {
		return rpc.Failure(err, peer.StatusError)
	}
	reply.CommitNanos = int64(took)
	reply.Term = n.state.Term()
	return rpc.Success(reply)
}
