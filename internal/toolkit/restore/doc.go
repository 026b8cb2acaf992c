// Package restore recreates topics on their brokers: those that a broker has lost ("namesrv topic restore"), and those
// that an administrator has deleted ("namesrv topic undelete"). It plans the work from the tables, and package provision
// sends the requests.
//
// A master whose consumer groups cannot be read causes only a warning, because the topics would otherwise stay
// unavailable.
//
// The work can outlast an HTTP call. It therefore runs as a job on the peer that received the call, and the CLI repeats
// the call to wait for that job. A job is canceled a minute after the last call. Jobs are not replicated: each step can
// be repeated, so the command can start again on another peer.
//
// The only write to the Raft log puts back the order configuration of a deleted topic. The routes follow from the
// brokers' registrations.
package restore
