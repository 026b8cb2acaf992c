// Package rawconn reduces the CPU time that short reads and writes on a TCP connection cost a mostly idle process.
package rawconn
