// Package nameserver contains the request handlers of the client port, which serve brokers, clients and tools. It
// translates RocketMQ requests into reads of the replicated tables and into commands for the Raft log. DESIGN.md
// explains how requests pass through it.
//
// The main types:
//
//   - [Service] handles all requests.
//   - [LeaderTasks] removes brokers that are gone, while this peer leads.
//   - [Sessions] records which brokers and clients are connected to this peer, and tells the leader when a broker has
//     disconnected.
//
// This package has the table of request codes, and the requests for KV entries, topics, brokers and settings. Its
// subpackages routes and register handle route queries and registrations, and store has the state machine that package
// cluster replicates.
//
// # Concurrency
//
// All exported methods may be called from any goroutine. Reads of the tables take no lock, because each version of the
// tables is immutable.
package nameserver
