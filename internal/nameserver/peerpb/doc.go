// Package peerpb contains the generated messages that the peers of a cluster send each other about brokers. See peer.proto.
package peerpb

//go:generate protoc --go_out=. --go_opt=paths=source_relative peer.proto
