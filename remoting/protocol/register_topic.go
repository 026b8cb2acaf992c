package protocol

import (
	"bytes"
	"strings"
	"unicode/utf8"
)

// topicText is the JSON text of a topic before and after its name. Most topics of a broker differ only in their names, and
// comparing their text is much faster than decoding it.
type topicText struct {
	before, after []byte      // text from the opening brace to the quote before the name, and from the quote after it to the closing brace
	topic         TopicConfig // the decoded topic
}

// recentTopics contains the texts of the last topics that were decoded. A table has few variants, such as 4, 8 and 16
// queues, but in any order.
type recentTopics [6]topicText

// likeRecent reads a topic whose text differs from a recent one only in the name. For any other topic, it returns false
// and reads nothing.
func (s *scanner) likeRecent(recent *recentTopics) (t TopicConfig, same bool) {
	for i := 0; i < len(recent) && !same; i++ {
		t, same = s.like(&recent[i])
	}
	return t, same
}

func (s *scanner) like(last *topicText) (t TopicConfig, same bool) {
	rest, same := bytes.CutPrefix(s.data[s.pos:], last.before)
	if !same || last.before == nil {
		return t, false
	}
	name := rest[:indexEnd(rest, '"')]
	if !bytes.HasPrefix(rest[len(name):], last.after) { // this is also the case if the name contains an escape
		return t, false
	}
	s.pos += len(last.before) + len(name) + len(last.after)
	t = last.topic
	t.Name = s.topicName(name)
	return t, true
}

// topic reads a topic. It adds its JSON text to recent, so that likeRecent can compare later topics with it.
func (s *scanner) topic(recent *recentTopics) TopicConfig {
	t := TopicConfig{ReadQueueNums: defaultQueueNums, WriteQueueNums: defaultQueueNums, Perm: defaultPerm}
	t.Traits = TopicTraits{Type: TypeNone, Order: Unordered}
	begin, nameBegin, nameEnd := s.pos, 0, 0
	for m := s.object(); m.next(); {
		switch string(m.key) {
		case "topicName":
			s.peek()
			nameBegin = s.pos
			t.Name = s.string()
			nameEnd = s.pos
		case "readQueueNums":
			t.ReadQueueNums = s.int32(defaultQueueNums)
		case "writeQueueNums":
			t.WriteQueueNums = s.int32(defaultQueueNums)
		case "perm":
			t.Perm = s.int32(defaultPerm)
		case "topicSysFlag":
			t.SysFlag = s.int32(0)
		case "attributes":
			t.Traits.Type = s.messageType()
		case "order":
			if s.bool() {
				t.Traits.Order = Ordered
			}
		default:
			s.skip()
		}
	}
	if s.err == nil && nameEnd > 0 && s.data[nameBegin] == '"' {
		copy(recent[1:], recent[:])
		recent[0] = topicText{before: s.data[begin : nameBegin+1], after: s.data[nameEnd-1 : s.pos], topic: t}
	}
	return t
}

// nameBlock is the size of a block of memory that several topic names share, in bytes.
const nameBlock = 4 << 10

// topicName returns the text of a topic name as a string. Several names share one block of memory, because allocating
// memory for each name takes longer than reading it. A name that is kept for long must be copied, since otherwise it
// keeps the whole block in memory.
func (s *scanner) topicName(text []byte) string {
	if len(text) > MaxTopicName || !utf8.Valid(text) {
		return s.str(text)
	}
	if s.names.Cap()-s.names.Len() < len(text) {
		s.names = strings.Builder{} // the names so far keep the old memory
		s.names.Grow(nameBlock)
	}
	at := s.names.Len()
	s.names.Write(text)
	return s.names.String()[at:]
}

// estimateTopics estimates the number of topics in a body, so that the list of topics rarely has to grow. It assumes
// that all topics are as long as the first one, which has the given size in bytes.
func (s *scanner) estimateTopics(size int) int {
	n := 1 + (len(s.data)-s.pos)/size
	if s.budget != nil {
		n = min(n, s.budget.bytes/topicBytes)
	}
	return max(n, 1)
}
