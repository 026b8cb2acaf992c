// Package alone tests that a peer without a majority, or without a disk, follows the brokers that talk to it, and that its
// routes do not fall back when it has a leader again.
//
// The default tests simulate the brokers. The test with the build tag "long" loses one of two sites with real brokers and
// clients, and compares with Apache name servers. Package bench has the test with a large fleet.
package alone
