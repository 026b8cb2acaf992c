// Package health tracks whether this peer can serve. [Monitor] knows whether it is up to date, isolated ("alone") or
// removed. [Disk] knows whether its disk works, and how fast.
package health
