// Package liveness is the failure detector for brokers: it finds dead brokers, and removes them from the routes.
//
// Each peer has [Sessions], which track the brokers that send requests to it. state.go has the states of a session and
// all transitions between them. The leader has an [Expirer], which combines what the peers know and proposes removals.
// internal/nameserver/DESIGN.md has the state diagram, the timers and the reasons for the rules.
package liveness
