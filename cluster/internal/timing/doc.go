// Package timing derives the timeouts of a member from its Raft profile.
package timing
