package clients

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"namesrv/internal/nameserver/peerpb"
)

// Limits for the list of clients that this peer sends to another peer. A message between peers can have at most 5 MiB.
const (
	maxListBytes    = 3 << 20
	maxListedTopics = 100 // maximum number of topics for each client, unless the request is for one client
)

// topicFilter reports whether a list of clients should show that the client c has made the request q.
type topicFilter func(c *client, q query) bool

// List answers a request of another peer. It returns the clients that have asked this peer for routes. If it has to leave
// out clients or topics, it keeps those that the request searches for, and those that lack a route.
func (t *Tracker) List(request *peerpb.ListClients) *peerpb.ClientList {
	tables := t.tables()
	s := selection{tables: tables, text: strings.ToLower(request.Text), isOneClient: request.Address != ""}
	return t.list(s, func(c *client, q query) bool {
		return (request.Address == "" || c.remote == request.Address) &&
			(request.Topic == "" || q.topic == request.Topic) &&
			(!request.Unknown || isMissing(tables, q.topic))
	})
}

func (t *Tracker) list(s selection, filter topicFilter) *peerpb.ClientList {
	clients, complete := t.allClients()
	now, found := t.now(), make([]*peerpb.Client, 0, len(clients))
	for _, c := range clients {
		if entry := c.listEntry(now, filter); entry != nil && s.matches(entry) {
			s.cutTopics(entry)
			found = append(found, entry)
		}
	}
	slices.SortFunc(found, func(a, b *peerpb.Client) int { return cmp.Compare(a.QueriedAgoMillis, b.QueriedAgoMillis) })
	listed := s.cutClients(found)
	return &peerpb.ClientList{
		Clients: listed, LeftOut: uint64(len(found) - len(listed)), WatchedMillis: uint64((now - complete).Milliseconds()),
	}
}

// allClients returns all clients in the record, and the time since which the record contains all requests for existing
// topics.
func (t *Tracker) allClients() (clients []*client, complete time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	clients = slices.AppendSeq(slices.Collect(maps.Keys(t.connected)), maps.Values(t.gone))
	return clients, t.complete
}

// listEntry returns the entry for this client in a list of clients. The entry names only the topics that the filter
// accepts. If there are none, the result is nil.
func (c *client) listEntry(now time.Duration, filter topicFilter) *peerpb.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	var (
		last   time.Duration
		topics []string
	)
	for _, q := range c.all {
		if filter(c, q) {
			topics, last = append(topics, q.topic), max(last, q.at)
		}
	}
	if len(topics) == 0 {
		return nil
	}
	return &peerpb.Client{
		Address: c.remote, Listener: c.listener, Language: uint32(c.language), Version: c.version, Connected: !c.ended,
		QueriedAgoMillis: uint64(max(0, now-last).Milliseconds()), Topics: topics,
	}
}
