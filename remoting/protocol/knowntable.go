package protocol

import (
	"bytes"
	"slices"
	"strings"
	"sync/atomic"
	"weak"
)

// knownTable is the JSON table of topics from an earlier registration, together with its decoded and sorted topics. It
// never changes.
//
// After a change of one topic, a broker sends its whole table again, and the other brokers of its cluster send almost
// the same table. Comparing their text with a known table is much faster than decoding and sorting it.
type knownTable struct {
	text   []byte
	ends   []int32       // position in text after each topic
	depth  int           // number of JSON objects around the table
	sorted []TopicConfig // the topics, sorted by name
	order  []int32       // for each sorted topic, its index in ends
}

// lastTable is the last large table of topics that was decoded completely. It influences only the speed of decoding,
// never the result. The pointer is weak, so that the next garbage collection frees the table.
var lastTable atomic.Pointer[weak.Pointer[knownTable]]

// A decoded table of topics is remembered only if its JSON text has a size in this range, in bytes.
const minKnownTable, maxKnownTable = 16 << 10, 4 << 20

// topics reads a JSON table of topics, and returns the topics sorted by name.
func (s *scanner) topics() []TopicConfig {
	if s.hasTable { // each table reserves memory for the rest of the body, and a malicious body can contain 100,000 tables
		s.fail("a second table of topics")
	}
	s.hasTable = true
	if last := lastTable.Load(); last != nil && len(s.data)-s.pos >= minKnownTable {
		if topics, ok := s.topicsLike(last.Value()); ok {
			return topics
		}
	}
	table := s.topicTable()
	if s.err != nil || len(table.text) < minKnownTable || len(table.text) > maxKnownTable {
		return table.sorted
	}
	table.text = bytes.Clone(table.text) // the server reuses the memory of the request
	lastTable.Store(new(weak.Make(table)))
	return slices.Clone(table.sorted)
}

// topicsLike reads a JSON table of topics with the help of a known table, which may be nil. It returns false and reads
// nothing if the two tables differ too much, or if the new one contains a mistake.
func (s *scanner) topicsLike(known *knownTable) (topics []TopicConfig, ok bool) {
	if known == nil || known.depth != s.depth || s.err != nil {
		return nil, false
	}
	trial := scanner{data: s.data, pos: s.pos, depth: s.depth, budget: new(*s.budget)}
	repeated, others := trial.compareWith(known)
	if trial.err == nil {
		topics = trial.merge(known, repeated, SortedTopics(others))
	}
	if trial.err != nil {
		return nil, false
	}
	s.pos, *s.budget = trial.pos, *trial.budget
	return topics, true
}

// compareWith reads a JSON table of topics, and finds out which topics of the known table it repeats byte for byte. It
// decodes only the other topics.
func (s *scanner) compareWith(known *knownTable) (repeated []bool, others []TopicConfig) {
	repeated = make([]bool, len(known.ends))
	next, matches := 1, 0 // topic 0 is never compared, because its text does not begin with a comma
	var recent recentTopics
	for m := s.object(); m.next(); {
		t := s.tableEntry(m.key, &recent)
		if others = append(others, t); len(others) > 32+matches/8 {
			s.fail("too many different topics")
		}
		if at, found := known.find(t.Name); found {
			next = max(next, int(known.order[at])+1)
		}
		end := s.skipRepeated(known, next)
		for matches += end - next; next < end; next++ {
			repeated[next] = true
		}
	}
	return repeated, others
}

// skipRepeated skips the text that repeats the topics of a known table from the index next on. It returns the index of the
// first topic that differs. For speed, it compares 32 topics at a time, and then single topics.
func (s *scanner) skipRepeated(known *knownTable, next int) int {
	for _, count := range [...]int{32, 1} {
		for ; next+count <= len(known.ends) && bytes.HasPrefix(s.data[s.pos:], known.textOf(next, count)); next += count {
			s.pos += len(known.textOf(next, count))
		}
	}
	return next
}

// merge returns one sorted list with the repeated topics of a known table and with other topics, which must be sorted.
// If a topic name can be in both lists, the scanner fails, because merge does not know which duplicate came last.
func (s *scanner) merge(known *knownTable, repeated []bool, others []TopicConfig) []TopicConfig {
	all := make([]TopicConfig, 0, min(len(repeated), s.budget.bytes/topicBytes)+len(others))
	next := 0
	for _, t := range others {
		at, found := known.find(t.Name)
		if found && (repeated[known.order[at]] || at+1 < len(repeated) && known.sorted[at+1].Name == t.Name) {
			s.fail("duplicate topic")
		}
		all, next = append(s.appendRepeated(all, known, repeated, next, at), t), at
	}
	return s.appendRepeated(all, known, repeated, next, len(repeated))
}

// appendRepeated appends those topics of known.sorted[from:to] that the new table repeats. It copies neighbours together.
func (s *scanner) appendRepeated(all []TopicConfig, known *knownTable, repeated []bool, from, to int) []TopicConfig {
	for from < to {
		end, size := from, 0
		for ; end < to && repeated[known.order[end]]; end++ {
			size += topicBytes + len(known.sorted[end].Name)
		}
		if s.take(end-from, size); s.err != nil {
			break
		}
		all, from = append(all, known.sorted[from:end]...), end+1
	}
	return all
}

// textOf returns the JSON text of count topics from the given index on, beginning with the comma before them.
func (k *knownTable) textOf(index, count int) []byte {
	return k.text[k.ends[index-1]:k.ends[index+count-1]]
}

// find returns the position in the sorted list at which a topic is, or would have to be inserted.
func (k *knownTable) find(name string) (at int, found bool) {
	return slices.BinarySearchFunc(k.sorted, name, func(t TopicConfig, name string) int { return strings.Compare(t.Name, name) })
}
