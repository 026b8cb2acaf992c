// Package tasks tracks goroutines that any caller may start at any time, even during shutdown.
package tasks
