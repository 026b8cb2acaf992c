// Package dryrun previews the effect of a command on clients. It applies the command to a fork of the tables, and lists
// the differences that package fleet finds. Its functions only read their arguments.
package dryrun
