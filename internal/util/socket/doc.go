// Package socket asks the kernel about the state of a TCP connection.
package socket
