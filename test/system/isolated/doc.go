// Package isolated tests that a peer without a quorum or a disk keeps accepting registrations, and that its routes do
// not revert when it has a leader again.
//
// The default tests simulate the brokers. Those with the build tag "long" use real ones: they lose one of two sites and compare
// with Apache name servers, and check how an outage ends. Package bench has the test with a large fleet.
package isolated
