// Package operations tests what an operator does with a cluster: start and configure peers, join, replace and remove
// members, restart and upgrade, migrate from the Apache name server, back up and recover, deploy and monitor. Several
// tests run the commands of a page in docs exactly as the page shows them.
package operations
