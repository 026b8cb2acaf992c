package sets

import (
	"iter"
	"maps"
)

// Set is an unordered set. Its zero value is empty.
type Set[T comparable] struct {
	all  map[T]struct{}
	most int // largest number of elements that the map has contained
}

// Add adds an element.
func (s *Set[T]) Add(element T) {
	if s.all == nil {
		s.all = make(map[T]struct{}, 1)
	}
	s.all[element] = struct{}{}
	s.most = max(s.most, len(s.all))
}

// Remove removes an element, if the set has it.
func (s *Set[T]) Remove(element T) {
	if delete(s.all, element); len(s.all) < s.most/2 {
		s.all, s.most = maps.Collect(maps.All(s.all)), len(s.all)
	}
}

// Has reports whether the set contains an element.
func (s Set[T]) Has(element T) bool {
	_, found := s.all[element]
	return found
}

// Len returns the number of elements.
func (s Set[T]) Len() int { return len(s.all) }

// All yields the elements in random order. The loop may remove its current element, but no other one.
func (s Set[T]) All() iter.Seq[T] { return maps.Keys(s.all) }

// ByKey has a set for each key. It keeps no empty sets.
type ByKey[K, T comparable] map[K]Set[T]

// Add adds an element to the set of a key.
func (b ByKey[K, T]) Add(key K, element T) {
	s := b[key]
	s.Add(element)
	b[key] = s
}

// Remove removes an element from the set of a key.
func (b ByKey[K, T]) Remove(key K, element T) {
	s := b[key]
	if s.Remove(element); s.Len() == 0 {
		delete(b, key)
	} else {
		b[key] = s
	}
}
