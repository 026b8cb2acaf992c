// Package isolated keeps an isolated peer accepting registrations in a journal, and replays that journal to the leader.
//
// The package is a cluster of one member, whose log is the journal (store.Overlay). The usual handlers register brokers with it, and a
// second liveness.Expirer removes them. Whenever the peer reaches a leader, its [JournalReplayer] hands the journal to the [JournalReceiver] there.
package isolated
