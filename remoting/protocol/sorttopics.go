package protocol

import (
	"slices"
	"strings"
)

// SortedTopics returns the topics sorted by name. Topics with the same name keep their order. The result is a new list,
// unless the given one is sorted already.
//
// Brokers send thousands of topics in the order of a hash map, and many names begin with the same text. For such lists,
// a radix sort is several times as fast as package slices, see BenchmarkSortedTopics.
func SortedTopics(topics []TopicConfig) []TopicConfig {
	for i := 1; i < len(topics); i++ {
		if topics[i-1].Name > topics[i].Name {
			sorted, _ := radixSort(topics)
			return sorted
		}
	}
	return topics
}

// radixSort returns a sorted copy of the topics, and for each sorted topic its position in the given list.
func radixSort(topics []TopicConfig) (sorted []TopicConfig, order []int32) {
	order = make([]int32, len(topics))
	for i := range order {
		order[i] = int32(i)
	}
	sorter := topicSorter{topics: topics, spare: make([]int32, len(topics))}
	sorter.sort(order, 0)
	sorted = make([]TopicConfig, len(topics))
	for i, from := range order {
		sorted[i] = topics[from]
	}
	return sorted, order
}

// topicSorter sorts positions in a list of topics by the names of these topics.
type topicSorter struct {
	topics []TopicConfig
	spare  []int32 // temporary memory with room for all positions
}

// The radix sort leaves two cases to package slices: very short lists, for which it is slower, and names with a very
// long common prefix, for which its recursion would need too much memory.
const (
	minRadixTopics = 5
	maxRadixDepth  = 128 // bytes of the common prefix
)

// sort sorts the positions of topics whose names all have the same first depth bytes. It groups them by the first byte
// that differs, and then sorts each group in the same way.
func (s *topicSorter) sort(order []int32, depth int) {
	if len(order) < minRadixTopics || depth > maxRadixDepth {
		slices.SortStableFunc(order, func(a, b int32) int { return strings.Compare(s.topics[a].Name, s.topics[b].Name) })
		return
	}
	depth = s.commonPrefix(order, depth)
	var ends [257]int32 // first the size of each group, then the position after its last topic
	lowest, highest := len(ends), 0
	for _, at := range order {
		group := s.groupOf(at, depth)
		ends[group]++
		lowest, highest = min(lowest, group), max(highest, group)
	}
	for group, begin := lowest, int32(0); group <= highest; group++ {
		ends[group], begin = begin, begin+ends[group]
	}
	for _, at := range s.spare[:copy(s.spare, order)] {
		group := s.groupOf(at, depth)
		order[ends[group]] = at
		ends[group]++
	}
	for group := max(lowest, 1); group <= highest; group++ { // skip group 0, because all names in it are equal
		if part := order[ends[group-1]:ends[group]]; len(part) > 1 {
			s.sort(part, depth+1)
		}
	}
}

// groupOf returns the sort key for one byte of a topic name: the value of the byte plus one, or 0 if the name is too
// short to have this byte.
func (s *topicSorter) groupOf(at int32, depth int) int {
	if name := s.topics[at].Name; depth < len(name) {
		return int(name[depth]) + 1
	}
	return 0
}

// commonPrefix returns the length of the longest text with which the names of all given topics begin. The caller passes
// the number of bytes that it already knows to be equal.
func (s *topicSorter) commonPrefix(order []int32, equal int) int {
	prefix := s.topics[order[0]].Name
	for _, at := range order[1:] {
		if name := s.topics[at].Name; !strings.HasPrefix(name, prefix) {
			n := equal
			for n < len(name) && name[n] == prefix[n] {
				n++
			}
			prefix = prefix[:n]
		}
		if len(prefix) == equal {
			break
		}
	}
	return len(prefix)
}
