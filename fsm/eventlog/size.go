package eventlog

import (
	"slices"

	"namesrv/fsm/history"
)

// Limits for the texts of one event, in bytes. All texts together take less than 64 KiB.
const (
	maxText   = 1 << 10
	nameBytes = 32 << 10
)

// eventBytes is the memory of an event without its texts, in bytes.
const eventBytes = 400

func textsOf(e *history.Event) []*string {
	return []*string{&e.Title, &e.Detail, &e.Why, &e.Broker, &e.Address, &e.Namespace, &e.Key, &e.Setting, &e.Member,
		&e.BrokerCluster, &e.Client, &e.Host, &e.Program, &e.Peer}
}

// shorten limits the size of the event.
func shorten(e *history.Event) {
	for _, text := range textsOf(e) {
		*text = history.Cut(*text, maxText)
	}
	size := 0
	for i, name := range e.Topics {
		if size += len(name); size > nameBytes || i == history.MaxNames {
			e.Topics, e.MoreTopics = e.Topics[:i], e.MoreTopics+len(e.Topics)-i
			break
		}
	}
	e.Topics = slices.Clone(e.Topics) // without a copy, the event would keep the names that were cut off in memory
}

// sizeOf estimates the memory of the event in bytes.
func sizeOf(e *history.Event) int64 {
	n := eventBytes
	for _, text := range textsOf(e) {
		n += len(*text)
	}
	for _, name := range e.Topics {
		n += 16 + len(name)
	}
	return int64(n)
}
