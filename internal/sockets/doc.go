// Package sockets opens TCP connections for which the other end cannot make the kernel use much memory. This memory
// counts towards the limit of a container, although the program never sees it. There are three rules:
//
//   - The receive buffer is locked. Otherwise, Linux enlarges it to as much as 32 MiB if packets arrive out of order.
//     Locking needs Linux 5.14.
//   - The receive buffers of all connections are measured, because Linux always stores one packet, whatever it costs. A packet
//     that was split into IP fragments of 8 bytes costs megabytes. See watchList.
//   - Closed connections cannot stay in the kernel in large numbers, or with much data. See orphanLimit.
//
// On other systems than Linux, only the number of closed connections is limited.
package sockets
