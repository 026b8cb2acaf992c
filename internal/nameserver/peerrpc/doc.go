// Package peerrpc sends messages about brokers and clients to the other peers of the cluster, and collects their answers.
package peerrpc
