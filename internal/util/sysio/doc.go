// Package sysio defines the network and disk operations of a peer as interfaces, so that the simulator can replace
// them. A peer gets both through its configuration, so that the simulator can run it unchanged.
//
// It also has the error numbers and process limits that differ between Unix and Windows.
package sysio
