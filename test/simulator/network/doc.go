// Package network is TCP in memory, for the simulator.
//
// It has what decides how programs come out of an outage: retransmission with the back-off of Linux, FIN and RST, and keep-alive
// probes. It has no windows, so a write never blocks.
package network
