// Package panics keeps background tasks running when a bug makes them panic, for example while they handle data that a
// client has sent. Without it, a panic on a goroutine ends the whole process, and a client that repeats its request
// could stop every peer.
//
// Do not use it for applying log entries: a peer that skipped an entry would have other data than the rest of the
// cluster.
package panics
