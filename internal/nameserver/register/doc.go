// Package register handles what brokers send about themselves: registrations, heartbeats and unregistrations.
package register
