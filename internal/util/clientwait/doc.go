// Package clientwait carries in a context whether the client of a write is still waiting for it. A client that has gone
// may have sent a newer write to another peer, which the old one must not undo.
//
// Unlike the cancellation of a context, this never interrupts an attempt, so it causes no unknown outcomes.
package clientwait
