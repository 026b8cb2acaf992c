// Package isolated tests that a peer without a majority, or without a disk, follows the brokers that talk to it, and that its
// routes do not fall back when it has a leader again.
//
// The default tests simulate the brokers. Those with the build tag "long" use real ones: they lose one of two sites and compare
// with Apache name servers, and check how an outage ends. Package bench has the test with a large fleet.
package isolated
