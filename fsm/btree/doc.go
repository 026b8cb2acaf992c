// Package btree contains a sorted map whose copies share all unchanged nodes.
//
// A map keeps no deleted key and no replaced value in memory. The limit for the size of the tables depends on this.
// github.com/tidwall/btree does not guarantee it, because the two halves of a split node share one array there.
package btree
