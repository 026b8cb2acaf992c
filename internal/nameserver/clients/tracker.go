package clients

import (
	"net"
	"strings"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/views"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// maxBytes is the maximum memory for the disconnected clients and the requested topics in a Tracker.
const maxBytes = 32 << 20

// maxTopicBytes is the length of the longest topic name that Tracker remembers. Brokers refuse topics with longer names.
const maxTopicBytes = 512

// Tracker remembers which clients have asked this peer for which routes, and when.
//
// When its entries reach the memory limit, Tracker forgets requests, beginning with those for topics that do not exist. A
// program that asks for random names therefore does not make the peer forget the users of real topics.
type Tracker struct {
	tables func() *fsm.State
	start  time.Time // time when the record was created; other times are durations since then
	limit  int       // maximum memory of all entries in bytes

	mu        sync.Mutex             // this mutex guards the fields below; lock it before client.mu
	connected map[*client]struct{}   // connected clients that have asked for a route
	gone      map[programKey]*client // clients that have disconnected
	size      int                    // memory of all entries in bytes
	complete  time.Duration          // the record contains all requests for existing topics since this time

	// For each existing topic, forgotten contains the time of the newest request that Tracker had to forget. Without
	// these times, topics that are in use would look unused. To limit the memory, topics with the same hash share an
	// element, see slotOf.
	forgotten [slots]time.Duration
}

// programKey identifies a client program by its host, language and version. Disconnected clients with the same values
// share one entry. Otherwise, a program that starts every minute would fill the memory.
type programKey struct {
	address  string // IP address of the client, and of the proxy if there is one
	language protocol.Language
	version  int32
}

// client is a program that asks for routes over one connection.
type client struct {
	mu       sync.Mutex // this mutex guards the fields below
	remote   string
	listener string
	version  int32
	language protocol.Language
	ended    bool // the connection has ended
	queries
}

// Approximate memory of the entries in a Tracker, in bytes. The length of the topic name is added to queryBytes.
const (
	queryBytes = 64  // for each topic for which a client has asked
	goneBytes  = 256 // for each disconnected client
)

// New returns an empty record. The given function must return the newest replicated tables of this peer.
func New(tables func() *fsm.State) *Tracker {
	return &Tracker{tables: tables, start: time.Now(), limit: maxBytes, connected: make(map[*client]struct{}), gone: make(map[programKey]*client)}
}

func (t *Tracker) now() time.Duration { return time.Since(t.start) }

// Connected must be called when a connection begins, before the method RecordQuery.
func (t *Tracker) Connected(conn *remoting.Conn) {
	conn.Data = &client{remote: conn.RemoteAddr(), listener: conn.Listener(views.Default)}
}

// RecordQuery must be called for each route request of a client. The last argument is the index of the last log entry that
// this peer had applied before it looked up the route. The method Writers uses this index to find the clients that got
// their route before a broker was drained.
//
// A peer answers some hundred thousand requests per second. Therefore a repeated request takes no lock that connections
// share, and allocates no memory.
func (t *Tracker) RecordQuery(conn *remoting.Conn, req *protocol.Command, topic string, applied uint64) {
	c, ok := conn.Data.(*client)
	if !ok {
		return
	}
	at := conn.Active().Sub(t.start)
	c.mu.Lock()
	known := c.find(topic)
	if known != nil {
		known.at, known.applied = at, applied
	}
	c.mu.Unlock()
	if known == nil && topic != "" && len(topic) <= maxTopicBytes {
		t.add(c, req, query{topic: topic, at: at, applied: applied})
	}
}

// add stores the first request of a client for the route of a topic.
func (t *Tracker) add(c *client, req *protocol.Command, q query) {
	if topic := t.tables().Topic(q.topic); topic != nil {
		q.topic = topic.Name // this string is in memory anyway, as part of the tables
	} else {
		q.topic = strings.Clone(q.topic) // the original would keep the whole request in memory
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	c.mu.Lock()
	if !c.ended && c.find(q.topic) == nil {
		if len(c.all) == 0 {
			c.language, c.version = req.Language, req.Version
			t.connected[c] = struct{}{}
		}
		c.add(q)
		t.size += q.size()
	}
	c.mu.Unlock()
	t.makeRoomLocked()
}

// Disconnected records the end of a connection. The record still contains the topics for which the client has asked.
func (t *Tracker) Disconnected(conn *remoting.Conn) {
	c, ok := conn.Data.(*client)
	if !ok {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	defer t.makeRoomLocked()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ended = true
	delete(t.connected, c)
	if len(c.all) == 0 {
		return
	}
	p := programKey{address: withoutPorts(c.remote), language: c.language, version: c.version}
	if earlier := t.gone[p]; earlier != nil {
		t.mergeLocked(earlier, c)
	} else {
		t.gone[p] = c
		t.size += goneBytes
	}
}

// mergeLocked combines the topics of a client that has just disconnected with those of an earlier client of the same
// program. It copies the shorter list into the longer one, so that a client with a long list cannot cause much work by
// connecting again and again.
func (t *Tracker) mergeLocked(earlier, c *client) {
	earlier.mu.Lock()
	defer earlier.mu.Unlock()
	from, to := c.queries, earlier.queries
	if len(from.all) > len(to.all) {
		from, to = to, from
	}
	for _, q := range from.all {
		if known := to.find(q.topic); known != nil {
			known.at = max(known.at, q.at)
			t.size -= q.size()
		} else {
			to.add(q)
		}
	}
	earlier.queries, earlier.remote, earlier.listener, c.queries = to, c.remote, c.listener, queries{}
}

// withoutPorts removes the ports from the result of remoting.Conn.RemoteAddr, which also contains the address of a
// proxy if there is one.
func withoutPorts(remote string) string {
	words := strings.Fields(remote)
	for i, word := range words {
		if name, _, err := net.SplitHostPort(word); err == nil {
			words[i] = name
		}
	}
	return strings.Join(words, " ")
}
