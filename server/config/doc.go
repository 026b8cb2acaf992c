// Package config defines the configuration of a peer, and finds values in it that cannot work.
//
// It parses no flags and reads no files. Its errors name the flags of "namesrv server", because users set the values there.
package config
