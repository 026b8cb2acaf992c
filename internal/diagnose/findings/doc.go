// Package findings finds problems in a cluster: in the replicated data, in the peers, and in how brokers use the peers.
//
// Each problem has a [Rule] in a file of its own. A rule is a pure function of an [Input]: it has no clock and does
// no I/O. Package server collects the snapshot from all peers. CONTRIBUTING.md describes how to add a rule.
package findings
