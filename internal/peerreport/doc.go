// Package peerreport defines what a peer reports about itself. The core's components fill in these types, peers exchange
// them as JSON, and the rules of "namesrv doctor" read them.
//
// Peers of the previous release decode the same JSON, so never rename a tag.
package peerreport
