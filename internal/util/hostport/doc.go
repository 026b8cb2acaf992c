// Package hostport parses and compares addresses of the form HOST:PORT.
//
// It never resolves a host name.
package hostport
