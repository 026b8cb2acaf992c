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
func (k *JournalReplayer) keepReplaying(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-k.overlay.Grown():
		case <-time.After(wait.UntilTick(2 * checkInterval)):
		}
		if !k.Store.Raft.IsIsolated() && !k.overlay.IsInUse() {
			continue
		}
		err := k.findLeader(ctx)
		if k.Sessions.SetCutOff(err != nil && k.Store.Raft.IsIsolated()); err != nil {
			continue
		}
		running, round := errgroup.WithContext(ctx) // the first failure ends the round, because the leader may be gone again
		running.SetLimit(maxGroups)
		for _, entries := range k.overlay.Entries((*store.OverlayEntry).IsPending) {
			running.Go(func() error { return k.replay(round, entries) })
		}
		if err := running.Wait(); err != nil {
			k.Logger.Debug("failed to replay some of the changes accepted during isolation to the leader", "error", err)
		}
		_, _ = k.Store.Raft.ReadIndex(ctx) // if this fails, the entries stay for longer
		applied := k.Store.Raft.Applied()
		k.overlay.Drop(func(e *store.OverlayEntry) bool { return e.IsSettledAt(applied) })
	}
}

// findLeader returns nil if a leader answers, and notes how far its log has come.
func (k *JournalReplayer) findLeader(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 8*k.sole.RoundTrip())
	defer cancel()
	receipt, err := k.send(ctx, nil)
	if err == nil {
		k.Store.LeaderIndex.Store(receipt.Index)
	}
	return err
}

// replay gives the leader the entries of one group, as far as they fit into a command.
func (k *JournalReplayer) replay(ctx context.Context, entries []*store.OverlayEntry) error {
	ctx, cancel := context.WithTimeout(ctx, slowDiskTime+peerrpc.Timeout(k.sole.RoundTrip()))
	defer cancel()
	for i, size := 0, 0; i < len(entries); i++ {
		if size += len(entries[i].Encoded); size > fsm.MaxCommand/2 && i > 0 {
			entries = entries[:i]
		}
	}
	receipt, err := k.send(ctx, entries)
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
	k.reportGone(ctx, ended) // the log may have refused the end, and nobody repeats one
	return nil
}

// send returns the leader's receipt for some entries.
func (k *JournalReplayer) send(ctx context.Context, entries []*store.OverlayEntry) (*peerpb.Receipt, error) {
	journal, receipt := new(peerpb.Journal), new(peerpb.Receipt)
	for _, e := range entries {
		journal.Entries = append(journal.Entries, &peerpb.Journal_Entry{
			Command: e.Encoded, Since: e.Since, Policy: policySum(e.Policy),
			AgeMillis: uint64(time.Since(e.At).Milliseconds()),
		})
	}
	return receipt, peerrpc.CallPatiently(ctx, k.Store.Raft, "", &peerpb.Message{Kind: &peerpb.Message_Journal{Journal: journal}}, receipt)
}

func policySum(text string) uint32 { return crc32.ChecksumIEEE([]byte(text)) }
