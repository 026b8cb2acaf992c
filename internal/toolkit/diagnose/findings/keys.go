package findings

import (
	"slices"
	"strings"

	"namesrv/remoting/protocol"
)

func (q Queue) isOrdered() bool { return q.Traits.Order == protocol.Ordered }

// isKeyed reports whether producers choose a queue by key, so that adding or removing queues can reorder messages.
func (q Queue) isKeyed() bool { return q.isOrdered() || q.Traits.Type == protocol.TypeFIFO }

func (in *Input) hasOrderConfig(topic string) bool {
	_, found := slices.BinarySearchFunc(in.Orders, topic, func(o Order, name string) int {
		return strings.Compare(o.Topic, name)
	})
	return found
}

// KeyWarning describes the effect of new writable queues on n FIFO or ordered topics. It needs the first three names.
func KeyWarning(topics []string, n int) string {
	return "allowing writes remaps the sharding keys of " +
		sentenceStart(topics, n, "FIFO or ordered topic %s", "FIFO or ordered topics %s") +
		" to other queues; to preserve message order, first pause the producers and let the consumers catch up"
}

// keyWarningLine returns KeyWarning as a comment with a line break, or "" if there are no topics.
func keyWarningLine(topics nameSample) string {
	if topics.count == 0 {
		return ""
	}
	return byHand("%s", KeyWarning(topics.first, topics.count)) + "\n"
}
