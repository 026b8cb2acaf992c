// Package cliutil contains what all commands share: how they read their arguments, reach a server, print a result and
// fail.
//
// The file errors.go contains all exit codes, and the advice that error messages end with.
package cliutil
