package isolated

import (
	"context"
	"hash/crc32"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"namesrv/fsm"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/wait"
)

const (
	maxGroups    = 64               // number of broker groups that are replayed at the same time
	slowDiskTime = 12 * time.Second // time for the leader to commit one group, besides the time to probe its brokers

	// doubtTime is how long an entry is offered again that the leader doubts. A broker still answers for some seconds after it
	// has unregistered.
	doubtTime = 15 * time.Second
)

// keepReplaying passes the journal on whenever a leader answers, also while the own disk fails. An entry leaves the journal
// when the stored tables of this peer know its outcome.
func (r *JournalReplayer) keepReplaying(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.overlay.Grown():
		case <-time.After(wait.UntilTick(2 * checkInterval)):
		}
		if !r.Store.Raft.IsIsolated() && !r.overlay.IsInUse() {
			continue
		}
		err := r.findLeader(ctx)
		if r.Sessions.SetCutOff(err != nil && r.Store.Raft.IsIsolated()); err != nil {
			continue
		}
		running, round := errgroup.WithContext(ctx) // the first failure ends the round, because the leader may be gone again
		running.SetLimit(maxGroups)
		for _, entries := range r.overlay.Entries((*store.OverlayEntry).IsPending) {
			running.Go(func() error { return r.replay(round, entries) })
		}
		if err := running.Wait(); err != nil {
			r.Logger.Debug("failed to replay some of the changes accepted during isolation to the leader", "error", err)
		}
		_, _ = r.Store.Raft.ReadIndex(ctx) // if this fails, the entries stay for longer
		applied := r.Store.Raft.Applied()
		r.overlay.Drop(func(e *store.OverlayEntry) bool { return e.IsSettledAt(applied) })
	}
}

// findLeader returns nil if a leader answers, and notes how far its log has come.
func (r *JournalReplayer) findLeader(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 8*r.sole.RoundTrip())
	defer cancel()
	receipt, err := r.send(ctx, nil)
	if err == nil {
		r.Store.LeaderIndex.Store(receipt.Index)
	}
	return err
}

// replay gives the leader the entries of one group, as far as they fit into a command.
func (r *JournalReplayer) replay(ctx context.Context, entries []*store.OverlayEntry) error {
	ctx, cancel := context.WithTimeout(ctx, slowDiskTime+peerrpc.Timeout(r.sole.RoundTrip()))
	defer cancel()
	for i, size := 0, 0; i < len(entries); i++ {
		if size += len(entries[i].Encoded); size > fsm.MaxCommand/2 && i > 0 {
			entries = entries[:i]
		}
	}
	receipt, err := r.send(ctx, entries)
	if err != nil {
		return err
	}
	last := make(map[string]*store.OverlayEntry)
	for _, e := range entries {
		last[e.Key] = e
	}
	var ended []string
	for _, e := range entries {
		if slices.Contains(receipt.Doubted, e.Key) && time.Since(last[e.Key].At) < doubtTime {
			e.IsDoubted.Store(true)
			continue
		}
		if e.Settle(receipt.Index); e.IsEnd() && e == last[e.Key] {
			ended = append(ended, e.Key)
		}
	}
	r.reportGone(ctx, ended) // the log may have refused the end, and nobody repeats one
	return nil
}

// send returns the leader's receipt for some entries.
func (r *JournalReplayer) send(ctx context.Context, entries []*store.OverlayEntry) (*peerpb.Receipt, error) {
	journal, receipt := new(peerpb.Journal), new(peerpb.Receipt)
	for _, e := range entries {
		journal.Entries = append(journal.Entries, &peerpb.Journal_Entry{
			Command: e.Encoded, Since: e.Since, Policy: policySum(e.Policy),
			AgeMillis: uint64(time.Since(e.At).Milliseconds()),
		})
	}
	return receipt, peerrpc.CallPatiently(ctx, r.Store.Raft, "", &peerpb.Message{Kind: &peerpb.Message_Journal{Journal: journal}}, receipt)
}

func policySum(text string) uint32 { return crc32.ChecksumIEEE([]byte(text)) }
