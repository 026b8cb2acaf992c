//go:build long

package threehosts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const namespace = "three-hosts"

// kvWriter writes KV entries to the hosts in turn. Unlike [harness.Writers], it signs its requests and can be paused.
type kvWriter struct {
	t        *testing.T
	key      rocketmq.Key
	stop     func()
	attempts int // belongs to the writing goroutine while that runs

	mu    sync.Mutex // guards acked
	acked []string   // each entry has its key as the value
}

func (w *kvWriter) start() {
	ctx, cancel := context.WithCancel(w.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { w.write(ctx) })
	w.stop = func() {
		cancel()
		wg.Wait()
	}
	w.t.Cleanup(w.stop)
}

func (w *kvWriter) write(ctx context.Context) {
	var pool harness.Pool
	defer pool.Close()
	addrs := clientAddrs(hosts...)
	for pace := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-pace {
		w.attempts++
		key := fmt.Sprint("key-", w.attempts)
		request := w.key.Sign(rocketmq.PutKV(namespace, key, key))
		if rocketmq.ErrorOf(pool.Call(ctx, addrs[w.attempts%len(addrs)], request)) == nil {
			w.mu.Lock()
			w.acked = append(w.acked, key)
			w.mu.Unlock()
		}
	}
}

func (w *kvWriter) acknowledged() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acked)
}

// awaitWrite waits until one more write is acknowledged.
func (w *kvWriter) awaitWrite() {
	w.t.Helper()
	before := len(w.acknowledged())
	harness.Eventually(w.t, limit, "a KV write", func() error {
		if len(w.acknowledged()) == before {
			return errors.New("none was acknowledged")
		}
		return nil
	})
}

// checkKept fails the test if an acknowledged write is missing on one of the hosts.
func (w *kvWriter) checkKept(hosts ...string) {
	w.t.Helper()
	for _, addr := range clientAddrs(hosts...) {
		keys := w.acknowledged()
		table := harness.KVList(w.t, &harness.Node{Client: addr}, namespace)
		if lost := slices.DeleteFunc(keys, func(key string) bool { return table[key] == key }); len(lost) > 0 {
			w.t.Fatalf("%s lost %d acknowledged writes, starting with %s", addr, len(lost), lost[0])
		}
	}
}
