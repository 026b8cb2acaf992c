// Package applier is the raft.FSM of a member: it applies log entries to the cluster's own state and to the state
// machine.
//
// An [Applier] decodes each [Entry], passes commands on to the [StateMachine], and keeps the rest in its own [State]: the UUID of the
// cluster, the members with their addresses, and the feature level. It writes and restores snapshots of both, and computes their
// checksum. It knows neither the network nor the disk, nor who the leader is.
//
// # Concurrency
//
// Raft calls Apply, StoreConfiguration, Snapshot and Restore one at a time. The hooks and the logger must be set before that.
// Everything else may be called from any goroutine.
package applier
