package timing

import "time"

// CommitTimeout is the time after which followers learn that an entry is committed, if no other entry follows.
const CommitTimeout = 5 * time.Millisecond

// Profile has the same fields as cluster.Profile.
type Profile struct{ Heartbeat, Election, Lease, RoundTrip time.Duration }

// Timeouts are the timeouts that depend on the network. The others are constants in the code that uses them.
type Timeouts struct {
	Profile
	Request   time.Duration // for one request and its response, or for one request to all voters
	Connect   time.Duration // for a request that makes the receiver open a connection, with TLS and the handshake
	CatchUp   time.Duration // a member has caught up if it applies the newest entry within this time
	Ready     time.Duration // for the readiness check
	Isolation time.Duration // how long requests wait for up-to-date tables, not counting pauses of this process
}

// For returns the limits of a profile.
func For(p Profile) Timeouts {
	trip := p.RoundTrip
	return Timeouts{Profile: p, Request: 4 * trip, Connect: 7 * trip, CatchUp: 2 * trip, Ready: 2 * trip, Isolation: 8 * trip}
}
