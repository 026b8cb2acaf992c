// Package tlslimit does TLS handshakes that need little memory, whatever the other end sends.
//
// Package crypto/tls parses up to 256 KiB of certificates before the other end has proved anything. With many empty
// names in them, the result takes 20 MB, and stays in memory as long as the connection.
package tlslimit
