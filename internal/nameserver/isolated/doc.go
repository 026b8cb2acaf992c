// Package isolated lets a peer that is alone do what an Apache name server does: follow the brokers that talk to it.
//
// The package is a cluster of one member, whose log is the journal (store.Overlay). The usual handlers register brokers with it, and a
// second liveness.Expirer removes them. Whenever the peer reaches a leader, its [JournalReplayer] hands the journal to the [JournalReceiver] there.
package isolated
