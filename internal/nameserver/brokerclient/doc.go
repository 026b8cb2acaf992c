// Package brokerclient sends a peer's requests to brokers, and classifies each result in one place. It also adapts
// timeouts to the measured latency of each broker.
//
// It does not sign requests (package internal/brokerauth does), and it does not decide what a result means for the routes
// or for an election.
package brokerclient
