// Command interfaces records what scripts can use of a release: commands, flags, environment variables, exit codes,
// settings, HTTP routes, JSON fields and metrics. Run it in the root of the repository:
//
//	go run ./systemtest/interfaces COMMIT
//
// It writes one item per line to systemtest/interfaces/testdata/COMMIT.txt. The test of this package fails if the
// present program lacks a recorded item.
package main
