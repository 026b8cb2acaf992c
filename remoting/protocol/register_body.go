package protocol

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
)

// TopicConfig is one topic of a broker. It has only the settings that a name server uses.
type TopicConfig struct {
	Name                                         string
	ReadQueueNums, WriteQueueNums, Perm, SysFlag int32
	Traits                                       TopicTraits
}

// QueueMapping maps the logical queues of a static topic to the physical queues of one broker
// (TopicQueueMappingInfo).
type QueueMapping struct {
	Topic       string
	Scope       string
	TotalQueues int32
	BrokerName  string
	Epoch       int64
	Dirty       bool
	CurrIDs     []IDPair // queues that the broker has now, sorted by logical queue id, without duplicates
}

// IDPair maps a logical queue id to a physical one.
type IDPair struct{ Logic, Phys int32 }

// RegisterBody is the decoded body of a registration.
type RegisterBody struct {
	DataVersion DataVersion
	HasTable    bool           // false if the broker has sent null instead of a topic table, which is not the same as an empty table
	Topics      []TopicConfig  // sorted by name; of duplicates, the last one counts
	Mappings    []QueueMapping // static topics in the order of the body
	Filters     []string       // addresses of the broker's filter servers
	HasFilters  bool           // if false, Filters is meaningless, and the broker's earlier filter servers stay registered
}

// Default settings of a topic, as in RocketMQ's TopicConfig.
const (
	defaultQueueNums = 16
	defaultPerm      = 6
)

// scopeGlobal is the default scope of a static topic (MixAll.METADATA_SCOPE_GLOBAL).
const scopeGlobal = "__global__"

// zlibHeader is the first byte of a compressed body. JSON cannot begin with it.
const zlibHeader = 0x78

var (
	errTopicName   = errors.New("topic without a name")
	errMappingName = errors.New("static topic without a broker name")
	errLongName    = fmt.Errorf("the name of a topic or broker has more than %d bytes", MaxTopicName)
)

// DecodeRegisterBody decodes the body of REGISTER_BROKER from a broker of the given version. The third argument is the
// value of the header field "compressed". 5.x brokers do not send this field, so a compressed body is also recognised
// by its first byte.
//
// If the body is empty, the result is an empty topic table. Brokers before V3_0_11 send only a topic table, which is
// never compressed, and no filter servers. RegisterBody.HasFilters is then false.
//
// Every error wraps ErrBody, and some also wrap ErrTooMuchMemory or ErrTooManyTopics.
func DecodeRegisterBody(body []byte, version int32, compressed bool, limits RegisterLimits) (*RegisterBody, error) {
	b := &RegisterBody{HasTable: true, HasFilters: version >= V3_0_11}
	if len(body) == 0 {
		return b, nil
	}
	var err error
	left := &budget{entries: limits.Topics, bytes: limits.Bytes}
	if b.HasFilters && (compressed || body[0] == zlibHeader) {
		err = b.decodeCompressed(body, version, left)
		b.Topics = SortedTopics(b.Topics)
	} else {
		err = b.decodeJSON(body, left)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: registration: %w", ErrBody, err)
	}
	clearMaskedTraits(b.Topics)
	return b, nil
}

func (b *RegisterBody) decodeJSON(body []byte, r *budget) error {
	s := newScanner(body)
	s.budget = r
	b.decodeObject(&s)
	if err := s.finalError(); err != nil {
		return err
	}
	return b.check()
}

// check returns an error if a name is too long, or if a topic or the broker of a static topic has no name. The Apache
// name server fails with a null pointer exception if such a name is missing.
func (b *RegisterBody) check() error {
	for i := range b.Topics {
		if b.Topics[i].Name == "" {
			return errTopicName
		}
		if len(b.Topics[i].Name) > MaxTopicName {
			return errLongName
		}
	}
	for i := range b.Mappings {
		m := &b.Mappings[i]
		if m.BrokerName == "" {
			return errMappingName
		}
		if max(len(m.Topic), len(m.BrokerName), len(m.Scope)) > MaxTopicName {
			return errLongName
		}
	}
	return nil
}

// decodeObject reads the JSON body of a registration. Newer brokers send a RegisterBrokerBody, which contains a
// TopicConfigSerializeWrapper. Brokers before V3_0_11 send only the wrapper. decodeObject accepts both, because the
// version in the header can be missing or wrong.
func (b *RegisterBody) decodeObject(s *scanner) {
	for m := s.object(); m.next(); {
		switch string(m.key) {
		case "filterServerList":
			b.HasFilters = !s.null()
			if b.HasFilters {
				b.Filters = s.strings()
			}
		case "topicConfigSerializeWrapper":
			if b.HasTable = !s.null(); b.HasTable {
				b.decodeObject(s)
			}
		case "dataVersion":
			if !s.null() {
				b.DataVersion = s.dataVersion()
			}
		case "topicConfigTable":
			if b.HasTable = !s.null(); b.HasTable {
				b.Topics = s.topics()
			}
		case "topicQueueMappingInfoMap":
			if !s.null() {
				b.Mappings = s.mappings()
			}
		default:
			s.skip()
		}
	}
}

// strings reads a JSON array of strings. It skips null elements.
func (s *scanner) strings() (list []string) {
	for e := s.array(); e.next(); {
		if !s.null() {
			text := s.str(s.scalar())
			s.take(0, textBytes+len(text))
			list = append(list, text)
		}
	}
	return list
}

// topicTable decodes and sorts all topics in a JSON table. The text in the result is not a copy.
func (s *scanner) topicTable() *knownTable {
	var recent recentTopics
	var list []TopicConfig
	table, begin := &knownTable{depth: s.depth}, s.pos
	for m := s.object(); m.next(); {
		t := s.tableEntry(m.key, &recent)
		if list == nil {
			list = make([]TopicConfig, 0, s.estimateTopics(s.pos-begin))
		}
		list, table.ends = append(list, t), append(table.ends, int32(s.pos-begin))
	}
	if s.err == nil && list != nil {
		table.text = s.data[begin:s.pos]
		table.sorted, table.order = radixSort(list)
	}
	return table
}

// tableEntry reads one topic of a JSON table. If the topic contains no topicName, its key in the table is the name.
func (s *scanner) tableEntry(key []byte, recent *recentTopics) TopicConfig {
	if s.null() {
		s.err = errTopicName
		return TopicConfig{}
	}
	t, same := s.likeRecent(recent)
	if !same {
		t = s.topic(recent)
	}
	if t.Name == "" {
		t.Name = s.str(key)
	}
	s.take(1, topicBytes+len(t.Name))
	if s.err == nil && len(t.Name) > MaxTopicName {
		s.err = errLongName // refuse the name before the topics are sorted, which takes long with huge names
	}
	return t
}

// mappings reads a JSON table of static topics. If an element contains no topic name, its key is the name.
func (s *scanner) mappings() (list []QueueMapping) {
	for m := s.object(); m.next(); {
		key := s.str(m.key)
		if s.null() {
			s.err = errMappingName
			return nil
		}
		q := s.mapping()
		if q.Topic == "" {
			q.Topic = key
		}
		s.take(1, mappingBytes+len(q.Topic)+len(q.BrokerName)+len(q.Scope))
		list = append(list, q)
	}
	return list
}

func (s *scanner) mapping() QueueMapping {
	q := QueueMapping{Scope: scopeGlobal}
	for m := s.object(); m.next(); {
		switch string(m.key) {
		case "bname":
			q.BrokerName = s.string()
		case "currIdMap":
			q.CurrIDs = s.idPairs()
		case "dirty":
			q.Dirty = s.bool()
		case "epoch":
			q.Epoch = s.int64(0)
		case "scope":
			if !s.null() {
				q.Scope = s.string()
			}
		case "topic":
			q.Topic = s.string()
		case "totalQueues":
			q.TotalQueues = s.int32(0)
		default:
			s.skip()
		}
	}
	return q
}

// idPairs reads a JSON object whose keys and values are integers. Brokers do not quote the keys.
func (s *scanner) idPairs() (pairs []IDPair) {
	if s.null() {
		return nil
	}
	for m := s.object(); m.next(); {
		logic, ok := parseInt(m.key)
		if !ok || logic != int64(int32(logic)) {
			s.fail("expected a queue id")
		}
		s.take(0, idPairBytes)
		pairs = append(pairs, IDPair{Logic: int32(logic), Phys: s.int32(0)})
	}
	slices.SortStableFunc(pairs, func(a, b IDPair) int { return cmp.Compare(a.Logic, b.Logic) })
	return lastOfEach(pairs)
}

// lastOfEach removes each pair that is followed by another pair with the same logical queue id. The pairs must be
// sorted by this id.
func lastOfEach(pairs []IDPair) []IDPair {
	kept := pairs[:0]
	for i, p := range pairs {
		if i+1 == len(pairs) || pairs[i+1].Logic != p.Logic {
			kept = append(kept, p)
		}
	}
	return kept
}
