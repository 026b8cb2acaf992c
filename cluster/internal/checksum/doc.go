// Package checksum verifies that all members have the same replicated state at the same log index. The leader collects
// their checksums periodically, and sends them the result. A member that a majority of the voters contradicts stops.
package checksum
