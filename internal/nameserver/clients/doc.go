// Package clients tracks which clients have queried this peer for which routes. The type [Tracker] keeps this in memory
// only, and limits how much memory it takes.
package clients
