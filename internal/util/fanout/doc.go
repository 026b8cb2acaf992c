// Package fanout calls a function for several items concurrently, typically to send a request to several peers.
package fanout
