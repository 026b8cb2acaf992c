// Package doctor is the data collection of "namesrv doctor": it gathers the state of all peers and of the tables, and
// runs the rules of package findings on it.
//
// Every peer has a [Doctor]. It also answers the doctors of other peers. After Open, its methods may be called from any
// goroutine.
package doctor
