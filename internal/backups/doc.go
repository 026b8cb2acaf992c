// Package backups writes dated backups to a directory and rotates them, for "namesrv snapshot save --keep" and for the
// server's own schedule.
//
// The directory is the only state: file names give the time, and file headers the cluster. The schedule therefore
// survives restarts, and peers and clusters can share a directory.
package backups
