// Package findings contains the rules of "namesrv doctor", which find problems in the tables, in the peers, and in how
// brokers use them.
//
// Each problem has a [Rule] in a file of its own. A rule is a pure function of an [Input]: it has no clock and does
// no I/O. Package doctor collects the input from all peers. CONTRIBUTING.md describes how to add a rule.
package findings
