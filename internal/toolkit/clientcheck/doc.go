// Package clientcheck finds out whether a RocketMQ client would work on this machine. It sends only queries, to the
// client ports of name servers and brokers, so it also works with the Apache NameServer.
package clientcheck
