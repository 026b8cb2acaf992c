// Package rawconn reads and writes TCP connections with raw system calls, which costs a mostly idle process less CPU
// time.
package rawconn
