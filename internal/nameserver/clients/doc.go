// Package clients remembers which client programs have asked this name server for which routes. The type [Tracker] keeps
// this in memory only, and limits how much memory it takes.
package clients
