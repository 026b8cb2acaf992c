package api

import "time"

// Undeletion describes a deleted topic, and what recreating it does or would do on each of its brokers.
type Undeletion struct {
	Topic   string            `json:"topic"`
	Deleted time.Time         `json:"deleted"`
	Brokers []UndeletedQueues `json:"brokers"` // sorted by name

	// OrderConf is the entry in ORDER_TOPIC_CONFIG that is put back; "" if the topic had none, or still has one.
	OrderConf string `json:"order_conf"`
	// StaysDeleted says that the topic has no queues in its route, and that the deletion is the reason.
	StaysDeleted bool `json:"stays_deleted"`
	// RecreatedOn lists the brokers that have a different topic of this name. It prevents an undeletion.
	RecreatedOn []string `json:"recreated_on"`
	// Static says that the topic had a static queue mapping. It prevents an undeletion.
	Static bool `json:"static"`
	// PredatesCopy says that a topic of this name that looked auto-created was deleted too, and has been ignored.
	PredatesCopy bool `json:"predates_copy"`
	// MovesKeys says that the topic is FIFO or ordered, and gains queues while it has a route.
	MovesKeys bool `json:"moves_keys"`

	// Step says what the peer is doing, while the work goes on. Repeat the call until it is "".
	Step string `json:"step"`
	ConsumerProtection
}

// UndeletedQueues are the settings that a deleted topic gets on one broker group.
type UndeletedQueues struct {
	Broker string        `json:"broker"`
	Type   string        `json:"type"`  // a RocketMQ type, "none" or Unknown
	Order  string        `json:"order"` // "true", "false" or Unknown
	Read   int32         `json:"read_queues"`
	Write  int32         `json:"write_queues"`
	Perm   int32         `json:"perm"`
	State  UndeleteState `json:"state"`
	Error  string        `json:"error"` // for UndeleteFailed
}

// UndeleteState is the progress of an undeletion on one broker group.
type UndeleteState string

// Values of UndeleteState.
const (
	UndeletePending     UndeleteState = "pending" // can be created
	UndeleteCreated     UndeleteState = "created"
	UndeleteExists      UndeleteState = "exists" // the broker has the topic, which is left as it is
	UndeleteGone        UndeleteState = "not registered"
	UndeleteNoMaster    UndeleteState = "no master"
	UndeleteUnknownType UndeleteState = "unknown type" // see RestoreTopicsOptions.Type
	UndeleteFailed      UndeleteState = "failed"
)

// QueriedDeletions lists the topics that were deleted within the last hour, and that clients still query.
type QueriedDeletions struct {
	Topics    []QueriedDeletion `json:"topics"`    // the latest deletion first
	Unchecked int               `json:"unchecked"` // number of further deleted topics that clients may still query
}

// QueriedDeletion is a deleted topic that clients still query.
type QueriedDeletion struct {
	Name    string    `json:"name"`
	Deleted time.Time `json:"deleted"`
}
