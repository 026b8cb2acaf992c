// Package latency contains a TCP relay for tests. The relay delays all data, as if there was a long distance between
// client and server.
package latency
