// Package reginterval states how often brokers register. Timers that wait for a registration derive from it.
package reginterval
