// Package certwatch tracks when the certificates that a peer depends on expire: those that it has loaded from files,
// and those that clients and brokers have presented. Its state is bounded, and it starts no goroutines.
package certwatch
