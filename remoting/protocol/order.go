package protocol

import (
	"slices"
	"strconv"
	"strings"
)

// OrderEntry is one BROKER:QUEUES of an order configuration, such as "broker-a:4;broker-b:4".
type OrderEntry struct {
	Text        string // as written
	Broker      string
	Queues      int  // never negative
	IsMalformed bool // the Java client throws an exception for it
}

// ParseOrder splits an order configuration like the Java client (MQClientInstance.topicRouteData2TopicPublishInfo),
// which accepts semicolons at the end, a negative count, and further fields after the count.
func ParseOrder(conf string) []OrderEntry { return AppendOrder(nil, conf) }

// AppendOrder appends the result of [ParseOrder] to a list.
func AppendOrder(entries []OrderEntry, conf string) []OrderEntry {
	if conf = strings.TrimRight(conf, ";"); conf == "" {
		return entries
	}
	entries = slices.Grow(entries, strings.Count(conf, ";")+1)
	for text := range strings.SplitSeq(conf, ";") {
		broker, rest, _ := strings.Cut(text, ":")
		count, _, _ := strings.Cut(rest, ":")
		queues, err := strconv.ParseInt(count, 10, 32)
		if err != nil {
			queues = 0
		}
		entries = append(entries, OrderEntry{Text: text, Broker: broker, Queues: int(max(queues, 0)), IsMalformed: err != nil})
	}
	return entries
}

// OrderWithout returns an order configuration without the entries of some brokers.
func OrderWithout(conf string, isRemoved func(broker string) bool) string {
	if strings.Trim(conf, ";") == "" {
		return conf
	}
	var kept strings.Builder
	kept.Grow(len(conf) + 1)
	isChanged := false
	for text := range strings.SplitSeq(strings.TrimRight(conf, ";"), ";") {
		if broker, _, _ := strings.Cut(text, ":"); isRemoved(broker) {
			isChanged = true
		} else {
			kept.WriteString(text)
			kept.WriteByte(';')
		}
	}
	if !isChanged {
		return conf
	}
	return strings.TrimSuffix(kept.String(), ";")
}
