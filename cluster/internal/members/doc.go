// Package members changes the membership of a cluster: it adds, moves, promotes, demotes and removes members. Any peer
// accepts a request and forwards it to the leader, which checks it against one Raft configuration. If the configuration
// changes before the leader commits, the request is checked again.
package members
