package store

import (
	"bytes"
	"runtime"
	"testing"
	"time"
	"weak"

	"namesrv/fsm"
)

// TestChecksumIsComputedOnce promises that an unchanged state is not read again for a checksum, that a checksum belongs to
// the state at the time of the call, and that it keeps no old state in memory.
func TestChecksumIsComputedOnce(t *testing.T) {
	tables := NewTables()
	put := func(index uint64, value string) {
		c, err := tables.Decode(fsm.PutKV("n", "k", value).Encode(fsm.Level))
		if err != nil {
			t.Fatal(err)
		}
		tables.Apply(index, time.Now(), c)
	}
	sumOf := func(_ uint32, compute func() ([]byte, error)) []byte {
		sum, err := compute()
		if err != nil {
			t.Fatal(err)
		}
		return sum
	}
	put(1, "old")
	old, first := weak.Make(tables.State()), sumOf(tables.Checksum())
	version, compute := tables.Checksum()
	put(2, "new")
	if again := sumOf(version, compute); &again[0] != &first[0] {
		t.Error("the checksum of the same state was computed again")
	}
	if runtime.GC(); old.Value() != nil {
		t.Error("the old state is still in memory")
	}
	if bytes.Equal(first, sumOf(tables.Checksum())) {
		t.Error("the checksum has not changed with the state")
	}
}
