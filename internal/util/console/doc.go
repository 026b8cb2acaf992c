// Package console keeps a server independent of its terminal, and of the programs that read its output.
//
// A write to standard error blocks while its reader stalls or its disk hangs, and raises SIGPIPE when the reader has
// ended. A terminal that closes sends SIGHUP. With a [Console], the server loses lines in these cases, and nothing else.
package console
