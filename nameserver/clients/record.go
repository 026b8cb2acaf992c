package clients

import (
	"net"
	"strings"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/internal/sets"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// maxBytes is the maximum memory for the disconnected clients and the requested topics in a Record.
const maxBytes = 32 << 20

// maxTopicBytes is the length of the longest topic name that Record remembers. Brokers refuse topics with longer names.
const maxTopicBytes = 512

// Record remembers which clients have asked this peer for which routes, and when.
//
// When its entries reach the memory limit, Record forgets requests from the hosts with the most entries, beginning with
// requests for topics that do not exist. An attacker who asks for random names therefore cannot make the peer forget
// the clients on other hosts.
type Record struct {
	tables func() *fsm.State
	start  time.Time // time when the record was created; other times are durations since then
	limit  int       // maximum memory of all entries in bytes

	mu       sync.Mutex // this mutex guards the fields below; lock it before client.mu
	hosts    map[string]*host
	size     int           // memory of all entries in bytes
	complete time.Duration // the record contains all requests for existing topics since this time

	// For each existing topic, forgotten contains the time of the newest request that Record had to forget. Without
	// these times, topics that are in use would look unused. To limit the memory, topics with the same hash share an
	// element, see slotOf.
	forgotten [slots]time.Duration
}

// host contains the clients with the same IP address.
type host struct {
	connected sets.Set[*client]
	gone      map[program]*client // clients that have disconnected
	size      int                 // bytes of memory that the clients of this host take
}

// program identifies a client program by its host, language and version. Disconnected clients with the same values
// share one entry. Otherwise, a program that starts every minute would fill the memory.
type program struct {
	address  string // IP address of the client, and of the proxy if there is one
	language protocol.Language
	version  int32
}

// client is a program that asks for routes over one connection.
type client struct {
	host string

	mu      sync.Mutex // this mutex guards the fields below
	program program
	remote  string
	ended   bool // the connection has ended
	topics  map[string]*query
}

// query is the last request of a client for the route of a topic. The map client.topics contains pointers, so that a
// repeated request does not assign to the map. An assignment would replace the key by the topic name in the new
// request, and so keep the whole request in memory.
type query struct {
	at      time.Duration // time of the request, as a duration since Record.start
	applied uint64        // the answer included all log entries up to this index
}

// Approximate memory of the entries in a Record, in bytes. The length of the topic name is added to queryBytes.
const (
	queryBytes = 64   // for each topic for which a client has asked
	goneBytes  = 1280 // for each disconnected client, including the maps of its host
)

// New returns an empty record. The given function must return the newest replicated tables of this peer.
func New(tables func() *fsm.State) *Record {
	return &Record{tables: tables, start: time.Now(), limit: maxBytes, hosts: make(map[string]*host)}
}

func (r *Record) now() time.Duration { return time.Since(r.start) }

// Connected must be called when a connection begins, before the method Asks.
func (r *Record) Connected(conn *remoting.Conn) {
	conn.Data = &client{host: conn.Host(), remote: conn.RemoteAddr()}
}

// Asks must be called for each route request of a client. The last argument is the index of the last log entry that
// this peer had applied before it looked up the route. The method Writers uses this index to find the clients that got
// their route before a broker was drained.
//
// A peer answers some hundred thousand requests per second. Therefore a repeated request takes no lock that connections
// share, and allocates no memory.
func (r *Record) Asks(conn *remoting.Conn, req *protocol.Command, topic string, applied uint64) {
	c, ok := conn.Data.(*client)
	if !ok {
		return
	}
	at := conn.Active().Sub(r.start)
	c.mu.Lock()
	known := c.topics[topic]
	if known != nil {
		known.at, known.applied = at, applied
	}
	c.mu.Unlock()
	if known == nil && topic != "" && len(topic) <= maxTopicBytes {
		r.add(c, req, strings.Clone(topic), &query{at: at, applied: applied})
	}
}

// add stores the first request of a client for the route of a topic.
func (r *Record) add(c *client, req *protocol.Command, topic string, q *query) {
	if t := r.tables().Topic(topic); t != nil {
		topic = t.Name // this string is in memory anyway, as part of the tables
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	h := r.hosts[c.host]
	if h == nil {
		h = &host{gone: make(map[program]*client)}
		r.hosts[c.host] = h
	}
	c.mu.Lock()
	if !c.ended && c.topics[topic] == nil {
		if c.topics == nil {
			c.topics = make(map[string]*query)
			c.program = program{address: withoutPorts(c.remote), language: req.Language, version: req.Version}
			h.connected.Add(c)
		}
		c.topics[topic] = q
		r.growLocked(h, queryBytes+len(topic))
	}
	c.mu.Unlock()
	if r.size > r.limit {
		r.makeRoomLocked()
	}
	r.dropEmptyLocked(c.host)
}

func (r *Record) growLocked(h *host, size int) {
	h.size += size
	r.size += size
}

// Disconnected records the end of a connection. The record still contains the topics for which the client has asked.
func (r *Record) Disconnected(conn *remoting.Conn) {
	c, ok := conn.Data.(*client)
	if !ok {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ended = true
	h := r.hosts[c.host]
	if h == nil {
		return
	}
	h.connected.Remove(c)
	if earlier := h.gone[c.program]; earlier != nil {
		r.mergeLocked(h, earlier, c)
	} else if len(c.topics) > 0 {
		h.gone[c.program] = c
		r.growLocked(h, goneBytes)
	}
	r.dropEmptyLocked(c.host)
}

// mergeLocked combines the topics of a client that has just disconnected with those of an earlier client of the same
// program. It copies the shorter list into the longer one, so that a client with a long list cannot cause much work by
// connecting again and again.
func (r *Record) mergeLocked(h *host, earlier, c *client) {
	earlier.mu.Lock()
	defer earlier.mu.Unlock()
	from, to := c.topics, earlier.topics
	if len(from) > len(to) {
		from, to = to, from
	}
	for topic, q := range from {
		if known := to[topic]; known != nil {
			known.at = max(known.at, q.at)
			r.growLocked(h, -queryBytes-len(topic))
		} else {
			to[topic] = q
		}
	}
	earlier.topics, earlier.remote, c.topics = to, c.remote, nil
}

func (r *Record) dropEmptyLocked(name string) {
	if h := r.hosts[name]; h != nil && h.connected.Len() == 0 && len(h.gone) == 0 {
		delete(r.hosts, name)
	}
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
