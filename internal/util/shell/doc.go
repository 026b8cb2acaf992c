// Package shell builds commands that operators can safely paste into a POSIX shell.
package shell
