// Package client calls the HTTP API of a peer for the commands of namesrv.
//
// It never retries a change: if a response is lost, the caller must read the value to find out what happened. A [Client]
// may be used from any goroutine.
package client
