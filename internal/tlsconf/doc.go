// Package tlsconf turns the TLS settings and files of a peer into configurations for its three ports, and for its
// connections to brokers. It opens no port.
package tlsconf
