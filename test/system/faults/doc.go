// Package faults tests what brokers and clients notice when something fails: a peer is killed, stopped or paused, the
// quorum is lost, links are cut or slow, a disk fails, a clock jumps, or a broker loses its connections. The file names
// say what fails. Faults that need no real process, disk or socket are tested in package simulator.
//
// NAMESRV_LONG=1 selects the long form of these tests, with realistic durations and more load.
package faults
