// Package goclient runs the RocketMQ client for Go in tests. It is separate from package harness, because the client
// library starts a goroutine in every program that imports it. The tests of harness would report this goroutine as a
// leak.
package goclient
