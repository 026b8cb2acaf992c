// Package history defines the events that describe changes of the replicated tables. Package eventlog stores them.
//
// The stable type api.Event embeds [Event], so programs that import admin/api also compile this package. Keep it to
// these types and their methods.
package history
