// Package peerrpc sends queries about brokers and clients to the other peers, and collects their responses.
package peerrpc
