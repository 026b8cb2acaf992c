// Package discovery finds out which cluster this peer belongs to. [Bootstrap] forms a new cluster or waits to be admitted
// to one. [Finder] finds members at new addresses, and notices when a recovery has replaced the cluster. [Removal] notices
// when the cluster has removed this member.
package discovery
