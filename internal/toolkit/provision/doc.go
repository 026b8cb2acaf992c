// Package provision compares what a broker has with what it should have, and applies the difference. It stores nothing,
// so its work can be interrupted and repeated.
package provision
