// Package server runs one peer of a name server cluster. It connects the other packages, gives them the files of
// the peer, and starts and stops all components in the right order.
//
// A peer starts in this order:
//
//  1. Check the configuration, the data directory and the client address.
//  2. Open the admin port and the peer port, and start the Raft member.
//  3. Wait until this peer has applied all committed log entries, for at most 5 s after a restart.
//  4. Open the client port.
//
// It stops in this order:
//
//  1. Stop telling the leader which brokers have closed their connections.
//  2. Close the client port for new connections.
//  3. Transfer leadership to another peer.
//  4. Answer the requests in progress and close all client connections.
//  5. Close the admin port, the Raft member and the connections to brokers.
//
// The comments in run.go explain this order. A peer that cannot go on, for example with a damaged data directory, skips
// these steps and only closes its connections.
//
// The package parses no flags and never ends the process. Its errors name the flags of "namesrv server", because users
// set the values there. Several peers can run in one process.
package server
