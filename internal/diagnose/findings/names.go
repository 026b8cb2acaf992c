package findings

// Names of the rules that other code refers to. The remaining names appear only in [Rules].
const (
	AccessRefused    = "access-refused"
	Isolation        = "alone"
	BootstrapBlocked = "bootstrap-blocked"
	BrokerOrphaned   = "broker-orphaned"
	BrokerReadOnly   = "broker-read-only"
	LargePacketsLost = "large-packets-lost"
	LinkBroken       = "link-broken"
	MajorityLost     = "majority-lost"
	MemberDown       = "member-down"
	NoLeader         = "no-leader"
	NoReaders        = "no-readers"
	OneBrokerOnly    = "one-broker-only"
	PeerUntrusted    = "peer-untrusted"
	SameID           = "same-id"
	SomePeersOnly    = "some-peers-only"
	TopicTypesDiffer = "topic-types-differ"
	TopicsReadOnly   = "topics-read-only"
)
