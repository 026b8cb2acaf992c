package protocol

// RegisterLimits limits the size of a decoded registration. Limiting the size of the encoded request would not be
// enough: a compressed body of 141 kB can contain two million topics.
type RegisterLimits struct {
	Topics int // maximum number of topics, including static topics and duplicates
	Bytes  int // maximum memory of the decoded registration in bytes
}

// MaxTopicName is the maximum length of a topic name in a registration, in bytes. Brokers allow only 127 characters.
// The limit also applies to broker names and to the scopes of static topics. Some answers list the names of all topics.
// Much longer names would make these answers too large.
const MaxTopicName = 1024

// budget is how much may still be decoded from a body: the number of list elements, and their memory in bytes. A nil
// budget means that there is no limit.
type budget struct{ entries, bytes int }

// Memory of one element in a decoded list, in bytes, without its strings.
const (
	textBytes    = 16
	idPairBytes  = 8
	topicBytes   = 40
	mappingBytes = 96
	queueBytes   = 32
)

// take subtracts the given number of list elements and bytes from what may still be decoded. It returns an error if too
// little is left.
func (b *budget) take(entries, bytes int) error {
	if b == nil {
		return nil
	}
	b.entries -= entries
	b.bytes -= bytes
	switch {
	case b.entries < 0:
		return ErrTooManyTopics
	case b.bytes < 0:
		return ErrTooMuchMemory
	}
	return nil
}

// take subtracts the given number of list elements and bytes from what the scanner may still decode. If too little is
// left, the scanner fails.
func (s *scanner) take(entries, bytes int) {
	if err := s.budget.take(entries, bytes); err != nil && s.err == nil {
		s.err = err
	}
}
