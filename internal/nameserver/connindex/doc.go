// Package connindex indexes brokers by connection, because a BrokerContainer uses one connection for several brokers.
package connindex
