package register

import (
	"hash/maphash"
	"slices"
	"time"

	"namesrv/internal/nameserver/reginterval"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// No registration says whether it is a whole table, one part of a split table, or incremental. The only proof that a
// peer has seen every topic is a complete cycle: a built-in topic has come round again, and no registration in between
// was lost.

// builtInTopics are in the topic table of every broker, and in no incremental registration.
var builtInTopics = []string{"OFFSET_MOVED_EVENT", "SCHEDULE_TOPIC_XXXX", "SELF_TEST_TOPIC"}

// tableCycle detects that a broker has sent its whole table.
type tableCycle struct {
	marker    string // the first built-in topic that has arrived
	firstPart uint64 // hash of the topic names that came with it
	laps      int    // how often it has come round since
}

// add reports whether a registration completes the cycle. If the marker returns with other topics than before, the
// broker may have reordered its table, so the marker must come round once more.
func (c *tableCycle) add(topics []protocol.TopicConfig) (isComplete bool) {
	if c.marker == "" {
		c.marker, c.firstPart = markerIn(topics), hashOfNames(topics)
		return false
	}
	if len(topics) < 2 || !hasTopic(topics, c.marker) {
		return false
	}
	c.laps++
	return c.laps > 1 || hashOfNames(topics) == c.firstPart
}

// markerIn returns a built-in topic that shows that a registration is not incremental, or "". A single topic shows
// nothing, because an administrator may have updated it.
func markerIn(topics []protocol.TopicConfig) string {
	for _, name := range builtInTopics {
		if len(topics) > 1 && hasTopic(topics, name) {
			return name
		}
	}
	return ""
}

func hasTopic(topics []protocol.TopicConfig, name string) bool {
	return slices.ContainsFunc(topics, func(t protocol.TopicConfig) bool { return t.Name == name })
}

var nameSeed = maphash.MakeSeed()

// hashOfNames ignores the order and the settings of the topics.
func hashOfNames(topics []protocol.TopicConfig) (sum uint64) {
	for _, t := range topics {
		sum += maphash.String(nameSeed, t.Name)
	}
	return sum
}

// registrationStream is a gapless sequence of one broker's registrations. It uses one connection, which keeps them in order.
type registrationStream struct {
	conn    *remoting.Conn
	last    time.Time            // when the broker last registered, or confirmed its data version
	version protocol.DataVersion // in the tables after the last accepted registration

	opaque    int32 // of the last registration that has arrived
	isPending bool  // that registration has not been accepted yet
	aside     int   // registrations over the broker's other connections that have not been accepted yet
}

// hasGap reports whether a registration was not accepted, for example because this peer was too busy.
func (s *registrationStream) hasGap() bool { return s.isPending || s.aside > 0 }

// isActive reports whether the broker still uses the connection. If not, it may have told only other peers of a new topic.
func (s *registrationStream) isActive() bool {
	return s.conn != nil && s.conn.IsOpen() && time.Since(s.last) < reginterval.MaxWait
}

// arrived records that a registration has been read, and reports whether it has started a new stream.
func (s *registrationStream) arrived(c *remoting.Conn, opaque int32) (isNew bool) {
	if s.conn != c && s.isActive() { // a broker may use two connections at once
		s.aside++
		return false
	}
	isNew = !s.isActive() || s.hasGap()
	*s = registrationStream{conn: c, last: time.Now(), opaque: opaque, isPending: true}
	return isNew
}

// accepted records that a registration has been accepted, and reports whether it belongs to the stream.
func (s *registrationStream) accepted(r *registration) bool {
	if s.conn != r.from {
		s.aside = max(0, s.aside-1) // it may have arrived before the stream began
		return false
	}
	if s.opaque != r.req.Opaque {
		return false
	}
	s.isPending, s.version = false, r.storedVersion()
	return true
}
