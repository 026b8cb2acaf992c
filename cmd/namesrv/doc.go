// Command namesrv runs a name server for RocketMQ, and has the commands to manage it.
//
// This package has one file for each noun of the command line, such as topic.go for "namesrv topic". These commands use
// the HTTP API of a running peer, or files on this machine. "namesrv server" is in internal/serve, and what all commands
// share is in internal/cliutil.
//
// If a command fails, it returns an error, and the program prints it as one line. Only main ends the process, and there
// is no global state, so tests can run several commands at the same time.
//
// The pages in docs/commands are generated from the help texts, and docs/reference/settings.md from the settings. A test fails if they differ.
package main

//go:generate go test . ./internal/serve -run ^TestPages -update
