// Package table contains the immutable sorted collections of package fsm.
//
// A [Table] is a map whose versions share all unchanged nodes, and an [Edit] makes its next version. A [NameSet] is a set of
// strings that needs less memory. Tables and sets can be read from any goroutine without a lock.
//
// A table keeps no deleted key and no replaced value in memory. The limit for the size of the tables depends on this.
// github.com/tidwall/btree does not guarantee it, because the two halves of a split node share one array there.
package table
