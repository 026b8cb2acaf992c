// Package cluster runs one member of a cluster of name servers, on top of hashicorp/raft.
//
// A [Node] writes commands to the replicated log, directly or through the leader ([Node.Propose]). It makes
// reads linearizable ([Node.ReadIndex]), forms a new cluster, and changes its members. Commands and results
// are opaque bytes. The package knows neither the tables of the name server nor the protocol of RocketMQ.
//
// DESIGN.md describes the parts, the log entries, and the reasons behind the main decisions. Connections
// between members are in package transport, and the data directory is in package disk. Package applier applies the log.
//
// # Concurrency
//
// All methods of a Node may be called from any goroutine. Apply, Snapshot and Restore of the [StateMachine] are called
// one at a time. Apply may be called while a snapshot is being written. Config.Lead runs in its own goroutine, and
// never twice at the same time. No lock is held while waiting for the network, the disk or a callback.
package cluster
