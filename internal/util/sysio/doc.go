// Package sysio names what a peer needs from its machine: a network with a resolver, and a disk. A peer gets both through
// its configuration, so that the simulator can run it unchanged.
//
// It also has the error numbers and process limits that differ between Unix and Windows.
package sysio
