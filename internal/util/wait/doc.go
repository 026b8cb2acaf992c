// Package wait has delays that end early when a context is cancelled.
package wait
