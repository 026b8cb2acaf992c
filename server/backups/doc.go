// Package backups writes dated backups to a directory and rotates them, for "namesrv snapshot save --keep" and for the
// server's own schedule.
package backups
