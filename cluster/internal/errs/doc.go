// Package errs defines the errors that the components of package cluster share. Package cluster exports and documents them.
package errs
