// Package store reads and changes the replicated tables for all handlers. It decides when a read needs a read index, and
// finds out whether a change with an unknown outcome has been made.
package store
