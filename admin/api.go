package admin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"time"

	"namesrv/access"
	"namesrv/findings"
	"namesrv/internal/membership"
	"namesrv/internal/settings"
)

// ErrNoLeader means that the peer found no leader and therefore changed nothing. To compare the error of a [Client]
// method with it, use errors.Is.
var ErrNoLeader = errors.New("no leader")

// Cluster gives the HTTP API access to the members of the cluster.
type Cluster interface {
	// Members returns all members, sorted by node ID.
	Members(ctx context.Context) ([]membership.Member, error)
	// Status returns the status of this peer, even if the cluster has no leader. The fields Ready and NotReady stay empty,
	// because the HTTP handler fills them with the result of the method NotReady.
	Status(ctx context.Context) (Status, error)
	// Findings returns the problems of the cluster, the most urgent ones first.
	Findings(ctx context.Context) ([]findings.Finding, error)
	// NotReady returns the reasons why clients should not send requests to this peer, as short lines. It returns
	// nothing if the peer is ready. It must not block.
	NotReady() []string
	// ClientAddresses returns the addresses, as HOST:PORT, at which clients and brokers can reach the voters. A new
	// voter can be missing, because this peer does not know its address yet. The method must not block.
	ClientAddresses() []string
	// ServesLastKnownState reports whether this peer can reach no leader, and has a state from which it can answer
	// meanwhile. It must not block.
	ServesLastKnownState() bool

	// Join adds a new peer to the cluster, or changes the address of a member. A new member becomes a voter only when it
	// has caught up with the leader.
	Join(ctx context.Context, req membership.JoinRequest) (membership.Change, error)
	// Remove removes a member. The id is its node ID or its Raft server ID. Without force, Remove refuses to remove a
	// voter if fewer than a majority of the remaining voters can be reached.
	Remove(ctx context.Context, id string, force bool) (membership.Change, error)
	// Transfer makes another member the leader. If no ID is given, the voter with the longest log becomes the leader.
	Transfer(ctx context.Context, id string) (membership.Change, error)
}

// Tables gives the HTTP API access to the replicated data: topics, brokers, KV entries and settings. A method that
// makes a change waits until this peer has applied the change. If the topic, broker or key to change does not exist,
// the error has KindNotFound.
type Tables interface {
	Elections

	GetKV(ctx context.Context, namespace, key string) (value string, found bool, err error)
	PutKV(ctx context.Context, namespace, key, value string) error
	DeleteKV(ctx context.Context, namespace, key string) error
	// ListKV returns all keys of a namespace with their values. If the namespace does not exist, the second result is
	// false.
	ListKV(ctx context.Context, namespace string) (values map[string]string, found bool, err error)

	// Topics returns the sorted names of all topics.
	Topics(ctx context.Context) ([]string, error)
	// Route returns the route of a topic as standard JSON, unlike the responses to RocketMQ clients before 4.9.4.
	Route(ctx context.Context, topic string) (route json.RawMessage, found bool, err error)
	// DeleteTopic removes a topic from one RocketMQ cluster, or from all if no cluster is given.
	DeleteTopic(ctx context.Context, topic, cluster string) error

	// Clients returns the programs that have asked any peer for the route of a topic, or for any route if no topic is
	// given.
	Clients(ctx context.Context, topic string) (ClientList, error)
	// UnknownTopics returns the programs that have asked for topics that do not exist.
	UnknownTopics(ctx context.Context) (ClientList, error)
	// UnusedTopics returns the topics whose routes no client has requested within the given period.
	UnusedTopics(ctx context.Context, period time.Duration) (UnusedTopics, error)

	// Drain stops clients from sending messages to a broker until Undrain is called: it removes the write permission
	// for the broker from all routes. It returns a Raft log index for the method Writers.
	Drain(ctx context.Context, broker string) (index uint64, err error)
	Undrain(ctx context.Context, broker string) error
	// Writers reports how many clients can still send messages to a broker after Drain, because they have not asked for
	// new routes since then. The given index is the result of Drain.
	Writers(ctx context.Context, broker string, index uint64) (Writers, error)

	// Brokers returns all registered broker addresses.
	Brokers(ctx context.Context) ([]Broker, error)
	// WipeWrite removes the write permission from all queues of a broker. AddWrite allows clients to read and write all
	// these queues again. Both return how many topics the broker has.
	WipeWrite(ctx context.Context, broker string) (int, error)
	AddWrite(ctx context.Context, broker string) (int, error)
	// Evict removes the registrations of a broker address and returns them. If a broker name is given, only the
	// registration under this name is removed.
	Evict(ctx context.Context, address, broker string) ([]Broker, error)
	// RestoreTopics repairs a broker group whose master was restarted with an empty disk: it creates the former topics on
	// the master again. It stops after some seconds, and can be called again for the remaining topics.
	RestoreTopics(ctx context.Context, broker string) (created, left int, err error)
	// ForgetLostTopics deletes the list of topics that RestoreTopics would create, and returns their number.
	ForgetLostTopics(ctx context.Context, broker string) (int, error)

	// AllKV returns all KV entries, by namespace and key.
	AllKV(ctx context.Context) (map[string]map[string]string, error)
	// Settings returns the server settings of this peer, sorted by name, without secrets.
	Settings(ctx context.Context) ([]settings.Setting, error)
	// SetSettings changes several server settings. If one of the new values is refused, no setting changes.
	SetSettings(ctx context.Context, changes map[string]string) error

	// Events returns events from the history of changes to the replicated data. It first waits until this peer has
	// applied all committed changes. If there is no leader, the newest events can be missing.
	Events(ctx context.Context, f EventFilter) (Events, error)
	// NewEvents returns events from the history of changes to the replicated data. Unlike Events, it does not wait
	// for the latest changes, so the newest events can be missing.
	NewEvents(f EventFilter) Events
	// Changed returns a channel that is closed when this peer adds the next event to its history of changes.
	Changed() <-chan struct{}

	// SaveSnapshot writes a backup of the replicated data and settings. The backup includes every change that was
	// committed before the call. The caller passes the UUID of this cluster, which is stored in the backup. The result
	// is the Raft log index up to which the backup is complete.
	SaveSnapshot(ctx context.Context, cluster string, to io.Writer) (index uint64, err error)
	// RestoreSnapshot replaces the replicated data and settings of all peers by those of a backup.
	RestoreSnapshot(ctx context.Context, data []byte) (Restored, error)
}

// Status describes one peer, and the cluster as this peer sees it.
type Status struct {
	ID           string    `json:"id"`
	Member       string    `json:"member"`
	Cluster      string    `json:"cluster"` // UUID of the cluster; "" before the cluster was formed
	State        string    `json:"state"`   // Raft state: leader, follower, candidate, …
	Term         uint64    `json:"term"`
	Leader       string    `json:"leader"` // node ID of the leader; "" if unknown
	AppliedIndex uint64    `json:"applied_index"`
	CommitIndex  uint64    `json:"commit_index"`
	LastIndex    uint64    `json:"last_index"`
	Voters       int       `json:"voters"`
	Formed       bool      `json:"formed"`              // whether this peer has applied the first command of its cluster
	LastContact  int64     `json:"last_contact_ms"`     // milliseconds since the last message from the leader; 0 at the leader, -1 if there was none
	Snapshot     uint64    `json:"snapshot_index"`      // index of the last log entry in the newest snapshot; 0 if there is no snapshot
	LogBytes     int64     `json:"log_bytes"`           // size of the Raft log on disk in bytes
	Topics       int       `json:"topics"`              // number of topics with a route
	Brokers      int       `json:"broker_addresses"`    // number of registered broker addresses
	Sessions     int       `json:"broker_sessions"`     // number of broker addresses that are connected to this peer
	Connections  int       `json:"connections"`         // number of connections to the client port
	Unconfirmed  uint64    `json:"unconfirmed_answers"` // number of answers since the start of this peer that may have been outdated, because there was no leader
	Ready        bool      `json:"ready"`
	NotReady     []string  `json:"not_ready"`     // reasons why clients should not use this peer; empty if it is ready
	FeatureLevel uint32    `json:"feature_level"` // highest version of Raft log commands that all voters support; it never decreases
	KnownLevel   uint32    `json:"known_level"`   // highest version of Raft log commands that this peer's program supports
	Linearizable bool      `json:"linearizable"`  // whether reads at this peer are linearizable; false if answers may be outdated, because there is no leader
	Version      string    `json:"version"`
	Started      time.Time `json:"started"`

	Access access.State `json:"access"` // how well the client port of this peer is protected
}

// Broker is one registered broker address.
type Broker struct {
	Name         string      `json:"name"`
	Cluster      string      `json:"cluster"`
	Zone         string      `json:"zone"`
	ActingMaster bool        `json:"acting_master"` // whether the broker group allows a slave to act as master when the master is lost
	ID           int64       `json:"id"`            // broker ID within the broker group; 0 is the master
	Address      string      `json:"address"`
	TimeoutMS    int64       `json:"timeout_ms"` // milliseconds without a heartbeat after which the broker is removed
	DataVersion  DataVersion `json:"data_version"`
	Registered   uint64      `json:"registered"` // Raft log index of the last registration that changed the data of this broker
	Peers        []string    `json:"peers"`      // node IDs of the peers to which the broker is connected

	Version     string `json:"version"`      // RocketMQ version of the broker; "" if unknown
	Topics      int    `json:"topics"`       // number of topics of the broker group
	WriteTopics int    `json:"write_topics"` // number of topics of the broker group to which producers may write; 0 if it is drained
	Drained     bool   `json:"drained"`      // no route lets producers write to the broker group, see Tables.Drain
	// HeartbeatMS is the time since the last heartbeat or registration of the broker at any peer. ConnectedMS is the
	// time since the broker first registered over its current connection. Both are in milliseconds, and -1 if the
	// broker is connected to no peer.
	HeartbeatMS int64 `json:"last_heartbeat_ms"`
	ConnectedMS int64 `json:"connected_ms"`
}

// RestoredTopics is the result of creating the former topics on a broker that was restarted with an empty disk.
type RestoredTopics struct {
	Created int `json:"created"` // number of topics that were created
	Left    int `json:"left"`    // number of topics that are still missing
}

// DataVersion is the version that a broker assigns to its list of topics.
type DataVersion struct {
	StateVersion int64 `json:"state_version"`
	Timestamp    int64 `json:"timestamp"` // time by the clock of the broker, in milliseconds since 1970
	Counter      int64 `json:"counter"`
}

// KV is one entry of the KV configuration: a key with its value.
type KV struct {
	Namespace string `json:"namespace"`
	Key       string `json:"key"`
	Value     string `json:"value"`
}

// putBody is the body of a request that stores a KV value. The field is a pointer to distinguish a missing value from
// an empty one.
type putBody struct {
	Value *string `json:"value"`
}

// countBody is the answer to a request that affects several topics of a broker. It contains their number.
type countBody struct {
	Count int `json:"count"`
}
