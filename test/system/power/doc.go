// Package power tests what survives a power failure, and how a peer starts afterwards. The tests have the build tag
// "long", and need Linux and root.
//
// Each server has an ext4 file system in a file. A power failure stops the processes, shuts the file systems down
// without writing their journals, and mounts them again. This loses what was not synced. It does not simulate a disk
// that tears or reorders the writes that it has received.
package power
