package client

import (
	"namesrv/admin/api"
	"namesrv/internal/diagnose/findings"
)

// These aliases let other modules name the types in the API of this package.
type (
	// Member is one member of the cluster.
	Member = api.Member
	// Listener is a member's port for clients and brokers.
	Listener = api.Listener
	// JoinRequest asks the cluster to add a peer.
	JoinRequest = api.JoinRequest
	// Change is the result of a membership change or a leadership transfer.
	Change = api.Change
	// Alone describes an isolated peer.
	Alone = api.Isolation
	// Cause says why a peer is isolated.
	Cause = api.Cause
	// Setting is a setting and its current value.
	Setting = api.Setting
	// Finding is a problem that "namesrv doctor" reports.
	Finding = findings.Finding
	// FindingObject names the broker group, topic or peer that a finding is about.
	FindingObject = findings.Object
	// AccessOverview is the state of access control in a cluster.
	AccessOverview = api.AccessOverview
	// AccessState says how well a peer's client port is protected.
	AccessState = api.AccessState
	// AccessPeer is what one peer reports about its client port.
	AccessPeer = api.AccessPeer
	// AccessBroker is a registered broker in an AccessOverview.
	AccessBroker = api.AccessBroker
	// AccessAdmitted describes a broker or an admin tool that a peer has let in.
	AccessAdmitted = api.AccessAdmitted
	// AccessRefusal describes requests that the policy has refused, or would refuse.
	AccessRefusal = api.AccessRefusal
	// AccessSighting says that a caller has sent requests that need a role.
	AccessSighting = api.Sighting
	// AccessCaller is the sender of a request.
	AccessCaller = api.Caller
	// AccessRole is a set of requests that a rule can allow.
	AccessRole = api.AccessRole
)
