package sets

import (
	"runtime"
	"testing"
)

func TestRemovedElementsLeaveNoMemory(t *testing.T) {
	b := ByKey[int, int]{}
	for key := range 100 {
		for i := range 10_000 {
			b.Add(key, i)
		}
		for i := range b[key].All() {
			if i != key {
				b.Remove(key, i)
			}
		}
	}
	var memory runtime.MemStats
	runtime.GC()
	if runtime.ReadMemStats(&memory); memory.HeapAlloc > 4<<20 {
		t.Errorf("100 sets with one element each take %d bytes", memory.HeapAlloc)
	}
	if !b[7].Has(7) || b[7].Len() != 1 {
		t.Errorf("the set is %v, want only 7", b[7])
	}
	if b.Remove(7, 7); len(b) != 99 {
		t.Error("an empty set was kept")
	}
}
