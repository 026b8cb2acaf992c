package cluster

import (
	"namesrv/cluster/machine"
)

func nodeOf[ID ~string](member ID) string { return machine.NodeOf(string(member)) }

// NodeID returns the node ID in a member ID.
func NodeID(member string) string { return nodeOf(member) }
