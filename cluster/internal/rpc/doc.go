// Package rpc sends requests to other peers, and converts between Go errors and responses on the peer port. Package transport
// provides the connections.
package rpc
