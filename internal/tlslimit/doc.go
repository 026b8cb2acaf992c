// Package tlslimit limits the bytes that the other end may send in a TLS handshake.
//
// Package crypto/tls parses up to 256 KiB of certificates before the other end has proved anything. With many empty
// names in them, the result takes 20 MB, and stays in memory as long as the connection.
package tlslimit
