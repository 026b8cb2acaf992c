// Package sets has sets that give their memory back when elements are removed. They are not safe for concurrent use.
//
// A Go map never shrinks. With one map for each connection or host, a client could fill and almost empty one map after
// the other, and leave a large map behind each time.
package sets
