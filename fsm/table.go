package fsm

import (
	"iter"

	"namesrv/fsm/btree"
)

// Version identifies a version of a table. Two versions of the same table are equal (==) if no command wrote to the
// table in between. A caller can keep a Version for a long time, because it does not keep the old table in memory.
type Version struct{ mark *byte }

func newVersion() Version { return Version{mark: new(byte)} }

// table is an immutable map that is sorted by key. It is a B-tree whose versions share all
// unchanged nodes. DESIGN.md explains why it is no hash map and no radix tree.
type table[T any] struct {
	tree    btree.Map[T] // this tree is never changed; edit writes to a copy
	version Version
	sizeOf  sizeFunc[T]
	bytes   int64 // estimated size of all entries
}

// sizeFunc estimates the memory of an entry in bytes. The result must depend only on the entry,
// so that all peers get the same sum.
type sizeFunc[T any] func(key string, v T) int

func newTable[T any](sizeOf sizeFunc[T]) table[T] {
	return table[T]{version: newVersion(), sizeOf: sizeOf}
}

func (t *table[T]) len() int { return t.tree.Len() }

func (t *table[T]) get(key string) (T, bool) { return t.tree.Get(key) }

// This method returns the values of the table, sorted by key.
func (t *table[T]) all() iter.Seq[T] {
	return func(yield func(T) bool) {
		t.tree.Scan(func(_ string, v T) bool { return yield(v) })
	}
}

// pairs returns the keys and values of the table, sorted by key.
func (t *table[T]) pairs() iter.Seq2[string, T] { return t.tree.Scan }

// cursor returns a cursor that looks up many keys of the table. It is fastest for sorted keys.
func (t *table[T]) cursor() *btree.Cursor[T] { return t.tree.Cursor() }

// edit collects the changes that one command makes to a table.
type edit[T any] struct {
	base  table[T]
	next  *btree.Map[T] // changed copy of the tree; nil until the first change
	grown int64         // bytes by which the changes increase the estimated size of the table
}

func (e *edit[T]) dirty() bool { return e.next != nil }

func (e *edit[T]) get(key string) (T, bool) {
	if e.next == nil {
		return e.base.get(key)
	}
	return e.next.Get(key)
}

// cursor returns a cursor for the table with all changes so far. The cursor does not see later changes.
func (e *edit[T]) cursor() *btree.Cursor[T] {
	if e.next == nil {
		return e.base.cursor()
	}
	return e.next.Copy().Cursor()
}

// len returns the number of entries in the table, including the changes that the present command has made so far.
func (e *edit[T]) len() int {
	if e.next == nil {
		return e.base.len()
	}
	return e.next.Len()
}

func (e *edit[T]) put(key string, v T) {
	e.copyOnce()
	e.grown += int64(e.base.sizeOf(key, v))
	if old, replaced := e.next.Set(key, v); replaced {
		e.grown -= int64(e.base.sizeOf(key, old))
	}
}

// delete removes a key from the table. The caller must make sure that the key exists.
func (e *edit[T]) delete(key string) {
	e.copyOnce()
	if old, found := e.next.Delete(key); found {
		e.grown -= int64(e.base.sizeOf(key, old))
	}
}

// bytes estimates the memory of the table, including the changes that the present command has made so far.
func (e *edit[T]) bytes() int64 { return e.base.bytes + e.grown }

// copyOnce copies the tree before the first change. The method Copy also writes to the original struct. This is no data
// race, because e.base is a private copy of the struct that other goroutines read.
func (e *edit[T]) copyOnce() {
	if e.next == nil {
		e.next = e.base.tree.Copy()
	}
}

func (e *edit[T]) commit() table[T] {
	if e.next == nil {
		return e.base
	}
	return table[T]{tree: *e.next, version: newVersion(), sizeOf: e.base.sizeOf, bytes: e.bytes()}
}
