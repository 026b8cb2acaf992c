package api

// The reasons that /readyz gives if a peer is not a member. Clients of other releases compare them, so they must not change.
const (
	NotReadyRemoved = "removed from its cluster"
	NotReadyWaiting = "not in a cluster yet"
)
