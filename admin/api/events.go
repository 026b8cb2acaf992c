package api

import (
	"strconv"
	"strings"
	"time"

	"namesrv/fsm/history"
)

// Event is one entry in the history of changes. It describes a change of the replicated tables.
type Event struct {
	Time time.Time `json:"time"` // time of the change, on the clock of the leader
	history.Event
}

// EventFilter selects events from the history of changes. A field with the zero value excludes no events.
type EventFilter struct {
	After   uint64    // only events with a higher log index
	Cluster string    // UUID of the cluster to which After belongs; "" means that of the peer
	Since   time.Time // only events at this time or later
	Topic   string    // only events that name this topic, or may be about it because their list of topics is incomplete; without After, only those of its brokers
	Broker  string    // only events about the broker group with this name
	Kind    string    // only events of this kind
	Limit   int       // maximum number of events; 0 means no limit. If there are more, events that name Topic take precedence, then newer ones

	// Unstored adds the changes that a peer has seen while it is isolated. Their indexes are not those of the log, so nobody
	// can continue after them, and subscriptions ignore this field.
	Unstored bool
}

// Events is a part of the history of changes.
type Events struct {
	Cluster string `json:"cluster"` // UUID of the cluster to which the log indexes belong
	Index   uint64 `json:"index"`   // log index up to which these events are complete; as EventFilter.After, it selects later events
	Reset   bool   `json:"reset"`   // whether events after EventFilter.After are missing from the history. The caller must then read the tables again, and ask for the events after Index

	More bool `json:"more,omitempty"` // whether EventFilter.Limit has left out events

	// FormerBrokers lists the broker groups that are not registered, and had EventFilter.Topic when they left. It comes
	// from the tables, so it does not depend on what the events name. It is empty if EventFilter.After is set.
	FormerBrokers []string `json:"former_brokers,omitempty"`

	// Events are the selected events, oldest first.
	Events []Event `json:"events"`
}

// Position returns a value for the query parameter "after". A request with this value returns only later events. It can
// go to any peer.
func (e Events) Position() string { return e.Cluster + ":" + strconv.FormatUint(e.Index, 10) }

// OwnProgram is the Program of the changes that commands of namesrv make.
const OwnProgram = "namesrv command"

// Doer returns Why and Program for people. The tables call every sender "a program", also our own commands.
func (e Event) Doer() (why, program string) {
	if done, ok := strings.CutPrefix(e.Why, "a program "); ok && e.Program == OwnProgram {
		return "a " + OwnProgram + " " + done, ""
	}
	return e.Why, e.Program
}

// Reason says in one line why a change was made, and who asked for it.
func (e Event) Reason() string {
	var by []string
	e.Why, e.Program = e.Doer()
	if e.Client != "" {
		by = append(by, "from "+e.Client)
	}
	if e.Program != "" {
		by = append(by, e.Program)
	}
	if e.Peer != "" {
		by = append(by, "at peer "+e.Peer)
	}
	if len(by) == 0 {
		return e.Why
	}
	return e.Why + " (" + strings.Join(by, ", ") + ")"
}
