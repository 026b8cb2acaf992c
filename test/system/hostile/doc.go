// Package hostile tests that attackers, broken clients and huge requests cannot harm a cluster. They must not be able
// to remove live brokers, use up the memory, file descriptors or disk of a server, read or change data without
// permission, or forge log lines.
package hostile
