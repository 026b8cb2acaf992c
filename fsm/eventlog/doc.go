// Package eventlog keeps a bounded list of the changes of the replicated tables, so that anybody can later find out what
// happened, when, and why.
//
// This list is a [Log]. It is not the Raft log, but each event has the index of the Raft log entry that caused it. A
// Log is immutable: adding events returns a new Log, which shares its events with the old one. Like package fsm, this
// package has no clock and no I/O, so the same events lead to the same Log on every peer.
package eventlog
