package nameserver

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/clientwait"
)

const (
	maxKVBatch      = 512     // number of KV writes in one batch
	maxBatchedWrite = 1 << 10 // bytes of namespace, key and value above which a KV write gets a log entry of its own

	// maxKVBatchAge is how long a waiting batch accepts further writes. All writes of a batch get the deadline of the first.
	maxKVBatchAge = 250 * time.Millisecond
)

// kvBatcher combines the KV writes of many clients into one Raft log entry, because a log entry costs each peer much
// more time than a small write. Writes wait for each other only while an earlier batch is being replicated.
type kvBatcher struct {
	store   *store.Store
	running chan struct{} // holds an element while a batch is being replicated

	mu   sync.Mutex // this mutex guards the field below, and the batch to which it points
	open *kvBatch   // batch that further writes can join; nil if no write is waiting
}

// kvBatch contains writes to different keys of one KV namespace.
type kvBatch struct {
	namespace string
	began     time.Time
	writes    []fsm.KVWrite
	requests  []context.Context // of the writes
	keys      map[string]bool
	done      chan struct{} // closed when the batch is applied or has failed
	err       error
	tables    *fsm.State // up-to-date tables if the outcome of the batch is unknown, otherwise nil
}

// errNotBatched means that a KV write was certainly not stored as part of a batch, and needs a log entry of its own.
var errNotBatched = errors.New("not stored in a batch")

// put stores a KV entry together with other waiting writes. The first write of a batch replicates the whole batch, with
// its own context. Therefore all callers must have the same time limit, and must not cancel their contexts earlier.
func (b *kvBatcher) put(ctx context.Context, namespace, key, value string) error {
	batch, isFirst := b.join(ctx, namespace, fsm.KVWrite{Key: key, Value: value, Cause: store.CauseOf(ctx)})
	if batch == nil {
		return errNotBatched
	}
	if isFirst {
		b.replicate(ctx, batch)
	}
	<-batch.done
	if batch.tables != nil && hasKV(batch.tables, namespace, key, value) {
		return nil
	}
	// A single write can still succeed: it needs less room, has its own deadline, and depends on no other client.
	hadNoEffect := errors.Is(batch.err, store.ErrRefused) || errors.Is(batch.err, cluster.ErrNoLeader)
	if hadNoEffect && len(batch.writes) > 1 && ctx.Err() == nil {
		return errNotBatched
	}
	return batch.err
}

// join adds a KV write to the open batch, or begins a new batch. It returns nil if the write does not fit in.
func (b *kvBatcher) join(ctx context.Context, namespace string, w fsm.KVWrite) (batch *kvBatch, isFirst bool) {
	if len(namespace)+len(w.Key)+len(w.Value) > maxBatchedWrite {
		return nil, false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open == nil {
		b.open = &kvBatch{namespace: namespace, began: time.Now(), keys: make(map[string]bool), done: make(chan struct{}), err: cluster.ErrUnknownOutcome}
	}
	batch = b.open
	if batch.namespace != namespace || batch.keys[w.Key] || len(batch.writes) == maxKVBatch || time.Since(batch.began) > maxKVBatchAge {
		return nil, false
	}
	batch.writes, batch.keys[w.Key] = append(batch.writes, w), true
	batch.requests = append(batch.requests, ctx)
	return batch, len(batch.writes) == 1
}

// replicate waits for the end of the previous batch, closes the given one for further writes, and writes it to the Raft log.
func (b *kvBatcher) replicate(ctx context.Context, batch *kvBatch) {
	defer close(batch.done)
	b.running <- struct{}{} // this wait ends in time, because the running batch has an earlier deadline
	defer func() { <-b.running }()
	b.mu.Lock()
	b.open = nil
	b.mu.Unlock()
	ctx = clientwait.While(ctx, batch.isWanted)
	_, batch.err = b.store.ChangeOrFail(ctx, batch.command(), func(current *fsm.State) bool {
		batch.tables = current
		return false // each write of the batch looks for its own key in these tables
	})
}

// isWanted reports whether no client has abandoned its write.
func (b *kvBatch) isWanted() bool {
	return !slices.ContainsFunc(b.requests, func(ctx context.Context) bool { return !clientwait.Is(ctx) })
}

func (b *kvBatch) command() fsm.Proposal {
	if len(b.writes) == 1 {
		return fsm.PutKV(b.namespace, b.writes[0].Key, b.writes[0].Value)
	}
	return fsm.PutKVBatch(b.namespace, b.writes)
}
