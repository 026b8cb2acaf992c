package server

import (
	"context"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

// TestFragmentedHeap promises that large gaps in the heap cause a compaction of the tables, but only one if it does not
// close them.
func TestFragmentedHeap(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(3 * minGaps))
	names := make([]*[1024]byte, 2*minGaps/1024)
	for i := range names {
		names[i] = new([1024]byte)
	}
	for i := range names {
		names[i] = names[i/8*8] // keep one object in each page
	}
	runtime.GC()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		count := 0
		limitFragmentation(ctx, func() error { count++; return nil }, hclog.NewNullLogger())
		if count != 1 {
			t.Errorf("%d compactions, want 1", count)
		}
	})
	runtime.KeepAlive(names)
}

// TestPauseForGarbage promises that a peer near its memory limit pauses its clients for a garbage collection, but only once
// if this frees nothing.
func TestPauseForGarbage(t *testing.T) {
	tables := make([]byte, 200<<20)
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(230 << 20))
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		count := 0
		pauseForGarbage(ctx, func(during func()) { count++; during() })
		if count != 1 {
			t.Errorf("%d pauses, want 1", count)
		}
	})
	runtime.KeepAlive(tables)
}
