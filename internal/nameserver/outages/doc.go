// Package outages records in the history when a member of the cluster became unreachable, and when it returned.
//
// The leader judges by the responses to its Raft heartbeats. A new leader takes the open outages from the tables, and
// those within the time without a leader from the member that observed that time best.
package outages
