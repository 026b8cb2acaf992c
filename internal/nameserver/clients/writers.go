package clients

import (
	"time"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/remoting/protocol"
)

// If a client does not repeat its request for a route within this time, it no longer uses the route from this peer.
const (
	// Most clients ask the same peer again every 30 seconds. A RocketMQ proxy forgets a route after five minutes
	// without use.
	forgetTime = 5*time.Minute + 10*time.Second
	// The Go client asks another peer every 30 seconds. After 40 seconds, it therefore no longer uses the route from
	// this peer.
	forgetTimeGo = 40 * time.Second
)

// defaultTopic is the topic whose route producers request before they create another topic. They never write to
// defaultTopic itself.
const defaultTopic = "TBW102"

// Writers answers a request of another peer. It returns the connected clients that may still send messages to a drained
// broker, because they got a route with this broker before the drain.
func (t *Tracker) Writers(request *peerpb.ListWriters) *peerpb.ClientList {
	tables, broker, now := t.tables(), request.Broker, t.now()
	uses := func(c *client, q query) bool {
		keeps := forgetTime
		if c.language == protocol.Go {
			keeps = forgetTimeGo
		}
		topic := tables.Topic(q.topic)
		return !c.ended && now-q.at < keeps && q.topic != defaultTopic && topic != nil && topic.Queue(broker) != nil
	}
	users := t.list(selection{tables: tables}, uses)
	writers := t.list(selection{tables: tables}, func(c *client, q query) bool {
		return q.applied < request.Drained && uses(c, q)
	})
	writers.Users = uint64(len(users.Clients)) + users.LeftOut
	return writers
}
