// Package testmachine contains a simple state machine for the tests of package cluster and its parts.
package testmachine
