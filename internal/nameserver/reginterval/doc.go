// Package reginterval defines the limits of the interval at which brokers register. Timers that wait for a registration
// derive from it.
package reginterval
