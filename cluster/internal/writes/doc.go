// Package writes commits entries to the Raft log. A follower forwards them to the leader, at most once. The leader checks
// them, waits for running leases, and passes them to Raft in batches. Configuration changes go through this package too,
// because they must also wait for leases.
package writes
