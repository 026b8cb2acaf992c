// Package hosts tests the server on the machines that people have: with Apache's files, on network shares, with broken DNS and
// with links that lose large packets. The simulator has the faults of the network, too. Here they meet a real kernel.
package hosts
