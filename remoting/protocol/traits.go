package protocol

import (
	"cmp"
	"slices"
)

// MessageType is the attribute message.type of a topic. The values are stored, so new ones must be appended.
type MessageType uint8

// The message types of RocketMQ 5.5, after two values for topics without a type.
const (
	TypeUnknown MessageType = iota // no registration has shown the type
	TypeNone                       // the broker has no message types, like all before 5.0
	TypeNormal
	TypeFIFO
	TypeDelay
	TypeTransaction
	TypeMixed
	TypePriority
	TypeLite
	TypeUnspecified
)

var messageTypeNames = []string{
	"unknown", "none", "NORMAL", "FIFO", "DELAY", "TRANSACTION", "MIXED", "PRIORITY", "LITE", "UNSPECIFIED",
}

// String returns RocketMQ's name for the type, "unknown" or "none".
func (t MessageType) String() string {
	if int(t) >= len(messageTypeNames) {
		t = TypeUnknown
	}
	return messageTypeNames[t]
}

// IsSet reports whether t is one of RocketMQ's types.
func (t MessageType) IsSet() bool { return t > TypeNone }

// ParseMessageType returns the type that RocketMQ calls by a name, or TypeUnknown.
func ParseMessageType(name string) MessageType {
	if i := slices.Index(messageTypeNames, name); i > int(TypeNone) {
		return MessageType(i)
	}
	return TypeUnknown
}

// Order is the order flag of a topic. The values are stored.
type Order uint8

// The values of the order flag. Compressed registrations do not have it.
const (
	OrderUnknown Order = iota
	Unordered
	Ordered
)

// TopicTraits are the settings of a topic that are not in its route, but that all its brokers should agree on. The zero
// value means that both are unknown.
type TopicTraits struct {
	Type  MessageType
	Order Order
}

// Or returns t, with its unknown values taken from other.
func (t TopicTraits) Or(other TopicTraits) TopicTraits {
	return TopicTraits{Type: cmp.Or(t.Type, other.Type), Order: cmp.Or(t.Order, other.Order)}
}

// messageType reads the attributes of a topic. Like the Apache NameServer, it accepts any JSON value.
func (s *scanner) messageType() MessageType {
	if s.peek() != '{' {
		s.skip()
		return TypeUnknown
	}
	t := TypeNormal // the broker's default
	for m := s.object(); m.next(); {
		switch string(m.key) {
		case "message.type":
			t = ParseMessageType(string(s.scalar()))
		case "$ref": // fastjson 1 refers to an object that it has already written
			t = TypeUnknown
			s.skip()
		default:
			s.skip()
		}
	}
	if s.err != nil {
		return TypeUnknown
	}
	return t
}

// clearMaskedTraits marks default traits as unknown if no topic is both readable and writable. A broker with a
// restricted brokerPermission registers masked copies of its topics, without their attributes and order flags.
func clearMaskedTraits(topics []TopicConfig) {
	if slices.ContainsFunc(topics, func(t TopicConfig) bool { return t.Perm&defaultPerm == defaultPerm }) {
		return
	}
	for i := range topics {
		t := &topics[i].Traits
		if t.Type == TypeNormal {
			t.Type = TypeUnknown
		}
		if t.Order == Unordered {
			t.Order = OrderUnknown
		}
	}
}
