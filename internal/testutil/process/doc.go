// Package process runs child processes for tests and benchmarks. It can wait for a line of their output or for their
// end, and writes the output to a file. On Linux, a child process is killed when its parent exits, even if the parent
// itself is killed.
//
// All methods of [Process] may be called from several goroutines.
package process
