// Package presence knows which brokers are present: it records their connections to this peer, removes those that are gone
// while this peer leads, and sends notices to the others.
package presence
