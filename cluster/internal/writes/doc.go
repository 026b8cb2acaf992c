// Package writes commits entries to the Raft log. A follower forwards them to the leader, at most once. The leader checks
// them, revokes the read leases, and passes them to Raft in batches. Configuration changes go through this package too,
// because they must also revoke the leases.
package writes
