// Package e2e holds the short end-to-end test of the built binary. Unlike the other system tests, it needs only Go and
// has no build tag, so "go test ./..." runs it.
package e2e
