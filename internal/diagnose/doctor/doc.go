// Package doctor collects the state of all peers and of the tables, in which package findings looks for problems.
//
// Every peer has a [Doctor]. It also answers the doctors of other peers. After Open, its methods may be called from any
// goroutine.
package doctor
