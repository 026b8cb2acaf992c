// Package sockets keeps the kernel from enlarging the receive buffer of a TCP connection.
//
// If packets arrive out of order, Linux enlarges this buffer to as much as 32 MiB. The program has nothing to read
// meanwhile, and the memory counts towards the limit of its container. Locking a buffer needs Linux 5.14.
package sockets
