// Package alone lets a peer that is alone do what an Apache name server does: follow the brokers that talk to it.
//
// The package has no rules of its own. It is a cluster of one member, whose log is the copy of the tables (store.Copy). The
// usual handlers register brokers with it, and a second presence.Expirer removes them. When the peer has a leader again,
// the package hands over what the copy has learned, and drops it.
package alone
