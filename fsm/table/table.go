package table

import (
	"iter"
)

// Revision identifies a version of a table. Two versions of the same table are equal (==) if no command wrote to the
// table in between. A caller can keep a Revision for a long time, because it does not keep the old table in memory.
type Revision struct{ mark *byte }

// NewRevision returns a version that differs from all others.
func NewRevision() Revision { return Revision{mark: new(byte)} }

// Table is an immutable map that is sorted by key. It is a B-tree whose versions share all
// unchanged nodes. fsm/DESIGN.md explains why it is no hash map and no radix tree.
type Table[T any] struct {
	tree     tree[T] // this tree is never changed; Edit writes to a copy
	revision Revision
	sizeOf   sizeFunc[T]
	bytes    int64 // estimated size of all entries
}

// sizeFunc estimates the memory of an entry in bytes. The result must depend only on the entry,
// so that all peers get the same sum.
type sizeFunc[T any] func(key string, v T) int

// New returns an empty table.
func New[T any](sizeOf sizeFunc[T]) Table[T] {
	return Table[T]{revision: NewRevision(), sizeOf: sizeOf}
}

// Len returns the number of entries.
func (t *Table[T]) Len() int { return t.tree.Len() }

// Get returns the value of a key.
func (t *Table[T]) Get(key string) (T, bool) { return t.tree.Get(key) }

// All returns the values of the table, sorted by key.
func (t *Table[T]) All() iter.Seq[T] {
	return func(yield func(T) bool) {
		t.tree.Scan(func(_ string, v T) bool { return yield(v) })
	}
}

// Pairs returns the keys and values of the table, sorted by key.
func (t *Table[T]) Pairs() iter.Seq2[string, T] { return t.tree.Scan }

// Cursor returns a cursor that looks up many keys of the table. It is fastest for sorted keys.
func (t *Table[T]) Cursor() *Cursor[T] { return t.tree.Cursor() }

// Bytes returns the estimated size of all entries.
func (t *Table[T]) Bytes() int64 { return t.bytes }

// Revision returns the version of the table.
func (t *Table[T]) Revision() Revision { return t.revision }

// Edit returns an edit without changes so far. The table itself stays as it is.
func (t *Table[T]) Edit() Edit[T] { return Edit[T]{base: *t} }

// Edit collects the changes that one command makes to a table.
type Edit[T any] struct {
	base  Table[T]
	next  *tree[T] // changed copy of the tree; nil until the first change
	grown int64    // bytes by which the changes increase the estimated size of the table
}

// Dirty reports whether anything was put or deleted.
func (e *Edit[T]) Dirty() bool { return e.next != nil }

// Get returns the value of a key, including the changes so far.
func (e *Edit[T]) Get(key string) (T, bool) {
	if e.next == nil {
		return e.base.Get(key)
	}
	return e.next.Get(key)
}

// Cursor returns a cursor for the table with all changes so far. The cursor does not see later changes.
func (e *Edit[T]) Cursor() *Cursor[T] {
	if e.next == nil {
		return e.base.Cursor()
	}
	return e.next.Copy().Cursor()
}

// Pairs returns the keys and values of the table with all changes so far, sorted by key.
func (e *Edit[T]) Pairs() iter.Seq2[string, T] {
	if e.next == nil {
		return e.base.Pairs()
	}
	return e.next.Scan
}

// Len returns the number of entries in the table, including the changes that the present command has made so far.
func (e *Edit[T]) Len() int {
	if e.next == nil {
		return e.base.Len()
	}
	return e.next.Len()
}

// Put adds or replaces an entry.
func (e *Edit[T]) Put(key string, v T) {
	e.copyOnce()
	e.grown += int64(e.base.sizeOf(key, v))
	if old, replaced := e.next.Set(key, v); replaced {
		e.grown -= int64(e.base.sizeOf(key, old))
	}
}

// Delete removes a key from the table. The caller must make sure that the key exists.
func (e *Edit[T]) Delete(key string) {
	e.copyOnce()
	if old, found := e.next.Delete(key); found {
		e.grown -= int64(e.base.sizeOf(key, old))
	}
}

// Bytes estimates the memory of the table, including the changes that the present command has made so far.
func (e *Edit[T]) Bytes() int64 { return e.base.bytes + e.grown }

// copyOnce copies the tree before the first change. The method Copy also writes to the original struct. This is no data
// race, because e.base is a private copy of the struct that other goroutines read.
func (e *Edit[T]) copyOnce() {
	if e.next == nil {
		e.next = e.base.tree.Copy()
	}
}

// Commit returns the table with all changes. The edit must not be changed afterwards.
func (e *Edit[T]) Commit() Table[T] {
	if e.next == nil {
		return e.base
	}
	return Table[T]{tree: *e.next, revision: NewRevision(), sizeOf: e.base.sizeOf, bytes: e.Bytes()}
}
