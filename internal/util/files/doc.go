// Package files reads files with a size limit, replaces them atomically, keeps their owner, and makes them survive a
// power failure. It hides the differences between the file systems of Unix and Windows.
package files
