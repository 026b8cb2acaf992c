package table

import (
	"iter"
	"slices"
	"strings"
)

// maxBlock is the largest number of names in a block of a NameSet.
const maxBlock = 128

// NameSet is an immutable sorted set of names. It consists of blocks, so that a change copies
// only some of the names. A B-tree would need twice the memory, because sorted insertion leaves
// its nodes half empty.
type NameSet []nameBlock

// nameBlock is a part of a NameSet.
type nameBlock struct {
	names  []string // sorted; never empty
	length int      // total length of the names in bytes
}

// newBlock copies the list of names, so that the garbage collector can free each block separately.
func newBlock(names []string) nameBlock {
	block := nameBlock{names: slices.Clone(names)}
	for _, name := range names {
		block.length += len(name)
	}
	return block
}

// NameChange adds a name to a NameSet or removes it.
type NameChange struct {
	Name string
	Add  bool
}

// NameSetOf returns the set of the given names.
func NameSetOf(names []string) NameSet {
	changes := make([]NameChange, len(names))
	for i, name := range names {
		changes[i] = NameChange{Name: name, Add: true}
	}
	return NameSet(nil).With(changes)
}

// Len returns the number of names.
func (s NameSet) Len() int {
	n := 0
	for _, block := range s {
		n += len(block.names)
	}
	return n
}

// Bytes returns the total length of all names, plus the given number of bytes for each name. It must not read the
// names, because one small command can ask for the size of hundreds of large sets.
func (s NameSet) Bytes(perName int) (n int) {
	for _, block := range s {
		n += perName*len(block.names) + block.length
	}
	return n
}

// All returns the names in sorted order.
func (s NameSet) All() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, block := range s {
			for _, name := range block.names {
				if !yield(name) {
					return
				}
			}
		}
	}
}

// Runs returns the names in sorted order, many at a time. No list is empty, and the caller must not change any.
func (s NameSet) Runs() iter.Seq[[]string] {
	return func(yield func([]string) bool) {
		for _, block := range s {
			if !yield(block.names) {
				return
			}
		}
	}
}

// Has reports whether the set contains a name.
func (s NameSet) Has(name string) bool {
	at := s.blocksUpTo(name) - 1
	if at < 0 {
		return false
	}
	_, found := slices.BinarySearch(s[at].names, name)
	return found
}

// With returns a changed copy of the set. If the changes both add and remove a name, the last of them counts.
// The method sorts the slice of changes in place.
//
// The new set shares unchanged blocks with the old one. It has its own list of blocks, because Share modifies
// this list.
func (s NameSet) With(changes []NameChange) NameSet {
	byName := func(a, b NameChange) int { return strings.Compare(a.Name, b.Name) }
	if !slices.IsSortedFunc(changes, byName) {
		slices.SortStableFunc(changes, byName)
	}
	next := make(NameSet, 0, len(s)+len(changes)/maxBlock+1)
	for len(changes) > 0 {
		// Find the block that contains the name of the first change, and all other changes in this block.
		at := max(0, s.blocksUpTo(changes[0].Name)-1)
		next = append(next, s[:at]...)
		s = s[at:]
		var block []string
		here := len(changes)
		if len(s) > 0 {
			block, s = s[0].names, s[1:]
		}
		if len(s) > 0 {
			here, _ = slices.BinarySearchFunc(changes, s[0].names[0], func(c NameChange, name string) int {
				return strings.Compare(c.Name, name)
			})
		}
		next = next.appendNames(mergeNames(block, changes[:here]))
		changes = changes[here:]
	}
	if next = append(next, s...); cap(next) > 2*len(next)+1 {
		return slices.Clone(next) // free the room that removed names would have needed, because no estimate includes it
	}
	return next
}

// Share saves memory: if a block of s and the block at the same position in the other set contain the same names,
// s uses the block of the other set. The brokers of a cluster usually have the same topics. Without shared blocks,
// their sets of topic names would take half of the memory of the tables.
func (s NameSet) Share(other NameSet) {
	for i := range min(len(s), len(other)) {
		isShared := &s[i].names[0] == &other[i].names[0] // checked first, because comparing all names in the two blocks takes longer
		if !isShared && slices.Equal(s[i].names, other[i].names) {
			s[i] = other[i]
		}
	}
}

// blocksUpTo returns the number of blocks that begin with the given name or a smaller one.
func (s NameSet) blocksUpTo(name string) int {
	at, found := slices.BinarySearchFunc(s, name, func(block nameBlock, name string) int {
		return strings.Compare(block.names[0], name)
	})
	if found {
		at++
	}
	return at
}

// appendNames appends sorted names in blocks of similar size. If the last block of the set and the new names are small
// enough together, they become one block.
func (s NameSet) appendNames(names []string) NameSet {
	if last := len(s) - 1; last >= 0 && len(s[last].names)+len(names) <= maxBlock/2 {
		names = slices.Concat(s[last].names, names)
		s = s[:last]
	}
	if len(names) == 0 {
		return s
	}
	blocks := (len(names) + maxBlock - 1) / maxBlock
	for block := range slices.Chunk(names, (len(names)+blocks-1)/blocks) {
		s = append(s, newBlock(block))
	}
	return s
}

// mergeNames applies changes to a list of names. Both lists must be sorted.
func mergeNames(names []string, changes []NameChange) []string {
	merged := make([]string, 0, len(names)+len(changes))
	for i, c := range changes {
		if i+1 < len(changes) && changes[i+1].Name == c.Name {
			continue
		}
		at, found := slices.BinarySearch(names, c.Name)
		merged = append(merged, names[:at]...)
		names = names[at:]
		if found {
			names = names[1:]
		}
		if c.Add {
			merged = append(merged, c.Name)
		}
	}
	return append(merged, names...)
}
