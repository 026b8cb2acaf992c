package httpapi

import (
	"context"
	"encoding/json"
	"io"
	"time"

	"namesrv/admin/api"
)

// Cluster gives the HTTP API access to the members of the cluster.
type Cluster interface {
	// Members returns all members, sorted by node ID.
	Members(ctx context.Context) ([]api.Member, error)
	// Status returns the status of this peer, even if the cluster has no leader. The fields Ready and NotReady stay empty,
	// because the HTTP handler fills them with the result of the method NotReady.
	Status(ctx context.Context) (api.Status, error)
	// Findings returns the problems of the cluster, the most urgent ones first. If the subject has a name, it returns only
	// the problems that concern this topic or broker.
	Findings(ctx context.Context, subject api.Object) ([]api.Finding, error)
	// Verdict says whether the cluster works, like the first line of the web pages. It uses the latest result of Findings.
	Verdict(ctx context.Context) (api.Verdict, error)
	// NotReady returns the reasons why clients should not send requests to this peer, as short lines. It returns
	// nothing if the peer is ready. It must not block.
	NotReady() []string
	// IsReadyWhileIsolated reports whether this peer is isolated and answers routes, and knows of no peer that could answer better.
	// It is false until the peer has caught up once since its start. It can wait a second for the other members.
	IsReadyWhileIsolated(ctx context.Context) bool
	// ClientAddresses returns the addresses, as HOST:PORT, at which clients and brokers can reach the voters. A new
	// voter can be missing, because this peer does not know its address yet. A replica returns only its own address. The
	// method must not block.
	ClientAddresses() []string
	// ServesLastKnownState reports whether this peer can reach no leader, and has a state from which it can answer
	// meanwhile. It must not block.
	ServesLastKnownState() bool

	// Join adds a new peer to the cluster, or changes the address of a member. A new member becomes a voter only when it
	// has caught up with the leader, and never if it is a replica.
	Join(ctx context.Context, req api.JoinRequest) (api.Change, error)
	// Remove removes a member. The id is its node ID or its Raft server ID. Without force, Remove refuses to remove a
	// voter if fewer than a majority of the remaining voters can be reached.
	Remove(ctx context.Context, id string, force bool) (api.Change, error)
	// Promote gives a replica a vote, and Demote makes a member a replica. The id is as for Remove. Both refuse if fewer
	// than a majority of the voters could be reached afterwards.
	Promote(ctx context.Context, id string) (api.Change, error)
	Demote(ctx context.Context, id string) (api.Change, error)
	// Transfer makes another member the leader. If no ID is given, the voter with the longest log becomes the leader.
	Transfer(ctx context.Context, id string) (api.Change, error)
}

// Tables gives the HTTP API access to the replicated data: topics, brokers, KV entries and settings. A method that
// makes a change waits until this peer has applied the change. If the topic, broker or key to change does not exist,
// the error has KindNotFound.
type Tables interface {
	KVEntries
	Routes
	DeletedTopics
	RouteClients
	Brokers
	Settings
	History
	Backups
	Controller
}

// KVEntries reads and changes the KV configuration.
type KVEntries interface {
	GetKV(ctx context.Context, namespace, key string) (value string, found bool, err error)
	PutKV(ctx context.Context, namespace, key, value string) error
	DeleteKV(ctx context.Context, namespace, key string) error
	// ListKV returns all keys of a namespace with their values. If the namespace does not exist, the second result is
	// false.
	ListKV(ctx context.Context, namespace string) (values map[string]string, found bool, err error)
	// AllKV returns all KV entries, by namespace and key.
	AllKV(ctx context.Context) (map[string]map[string]string, error)
}

// Routes reads and removes topics.
type Routes interface {
	// Topics returns the sorted names of all topics.
	Topics(ctx context.Context) ([]string, error)
	// SystemTopics returns the sorted names of the topics that brokers create for themselves.
	SystemTopics(ctx context.Context) ([]string, error)
	// StoppedBrokers returns the broker groups that have left topics behind, sorted by name.
	StoppedBrokers(ctx context.Context) ([]api.StoppedBroker, error)
	// TopicTypes returns the topics with their message types, sorted by name: all, or only the one that is named.
	TopicTypes(ctx context.Context, only string) ([]api.TopicType, error)
	// KeyMoves returns the topics whose keys an operation would move to other queues.
	KeyMoves(ctx context.Context, op api.Operation) (api.KeyMoves, error)
	// Route returns the route of a topic as standard JSON, unlike the responses to RocketMQ clients before 4.9.4.
	Route(ctx context.Context, topic string) (route json.RawMessage, found bool, err error)
	// DeleteTopic removes a topic from one RocketMQ cluster, or from all if no cluster is given.
	DeleteTopic(ctx context.Context, topic, cluster string) error
}

// RouteClients says which programs have asked the peers for routes.
type RouteClients interface {
	// Clients returns the programs that have asked any peer for the route of a topic, or for any route if no topic is
	// given.
	Clients(ctx context.Context, topic string) (api.ClientList, error)
	// UnknownTopics returns the programs that have asked for topics that do not exist.
	UnknownTopics(ctx context.Context) (api.ClientList, error)
	// UnusedTopics returns the topics whose routes no client has requested within the given period.
	UnusedTopics(ctx context.Context, period time.Duration) (api.UnusedTopics, error)
}

// Brokers lists registered brokers, and changes their registrations and permissions.
type Brokers interface {
	// Brokers returns all registered broker addresses.
	Brokers(ctx context.Context) ([]api.Broker, error)
	// WipeWrite removes the write permission from all queues of a broker. AddWrite allows clients to read and write all
	// these queues again. Both return how many topics the broker has.
	WipeWrite(ctx context.Context, broker string) (int, error)
	AddWrite(ctx context.Context, broker string) (int, error)
	// Evict removes the registrations of a broker address and returns them. If a broker name is given, only the
	// registration under this name is removed.
	Evict(ctx context.Context, address, broker string) ([]api.Broker, error)
	// RestoreTopics repairs a broker group whose master was restarted with an empty disk: it creates the former topics on
	// the master again. It stops after some seconds, and can be called again for the remaining topics.
	RestoreTopics(ctx context.Context, broker string, options api.RestoreTopicsOptions) (created, left int, err error)
	// RestorePlan returns the topics that RestoreTopics would create.
	RestorePlan(ctx context.Context, broker string, options api.RestoreTopicsOptions) (api.RestorePlan, error)
	// ForgetLostTopics deletes the list of topics that RestoreTopics would create, and returns their number.
	ForgetLostTopics(ctx context.Context, broker string) (int, error)

	// Drain stops clients from sending messages to a broker until Undrain is called: it removes the write permission
	// for the broker from all routes. It returns a Raft log index for the method Writers.
	Drain(ctx context.Context, broker string) (index uint64, err error)
	Undrain(ctx context.Context, broker string) error
	// DrainEffect returns the topics that suffer from Drain. It changes nothing, but needs a leader.
	DrainEffect(ctx context.Context, broker string) (api.DrainEffect, error)
	// Writers reports how many clients can still send messages to a broker after Drain, because they have not asked for
	// new routes since then. The given index is the result of Drain.
	Writers(ctx context.Context, broker string, index uint64) (api.Writers, error)
}

// Settings reads and changes the server settings.
type Settings interface {
	// Settings returns the server settings of this peer, sorted by name, without secrets.
	Settings(ctx context.Context) ([]api.Setting, error)
	// SetSettings changes several server settings. If one of the new values is refused, no setting changes.
	SetSettings(ctx context.Context, changes map[string]string) error
}

// History reads the history of changes to the replicated data.
type History interface {
	// Events returns events from the history of changes to the replicated data. It first waits until this peer has
	// applied all committed changes. If there is no leader, the newest events can be missing.
	Events(ctx context.Context, f api.EventFilter) (api.Events, error)
	// NewEvents returns events from the history of changes to the replicated data. Unlike Events, it does not wait
	// for the latest changes, so the newest events can be missing.
	NewEvents(f api.EventFilter) api.Events
	// Changed returns a channel that is closed when this peer adds the next event to its history of changes.
	Changed() <-chan struct{}
}

// Backups saves and restores the replicated data and settings.
type Backups interface {
	// SaveSnapshot writes a backup of the replicated data and settings. The backup includes every change that was
	// committed before the call. The caller passes the UUID of this cluster, which is stored in the backup. The result
	// is the Raft log index up to which the backup is complete.
	SaveSnapshot(ctx context.Context, cluster string, to io.Writer) (index uint64, err error)
	// RestoreSnapshot replaces the replicated data and settings of all peers by those of a backup.
	RestoreSnapshot(ctx context.Context, data []byte) (api.Restored, error)
}

// Controller contains the methods for broker groups whose masters are elected by the RocketMQ controller in this name
// server. While the controller is turned off, all methods return an error of KindRefused.
type Controller interface {
	// ControllerGroups returns the broker groups that use the controller, sorted by name.
	ControllerGroups(ctx context.Context) ([]api.ReplicaGroup, error)
	// ElectMaster makes a broker the master of its group. It fails if the broker is not alive, or if it is not in sync and
	// may therefore lack acknowledged messages.
	ElectMaster(ctx context.Context, broker string, id int64) (api.Warning, error)
	// CleanMembers removes brokers from their group. Use it for brokers that will never start again. Without ids, it
	// removes the whole group.
	CleanMembers(ctx context.Context, broker string, ids []int64) error
}
