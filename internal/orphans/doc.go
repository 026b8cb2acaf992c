// Package orphans limits the number of closed TCP connections that the kernel still keeps.
//
// After Close, the kernel keeps a connection until the other end has acknowledged its end, or for several minutes.
// Linux calls such a connection an orphan. It takes 7 kB of the container's memory, but no file descriptor, so the
// limits for open connections do not see it. A client that acknowledges nothing can leave 100,000 of them in a minute.
package orphans
