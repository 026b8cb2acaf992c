// Package lease lets a busy peer answer without a read index for each query.
//
// With a read index, the peer asks the leader to log no change for [Time]. It counts this time from before its request, and the
// leader from the arrival of the request, so the lease ends at the peer first. The clocks need not agree, but must run at
// about the same speed. A change waits for the running leases, and a new leader for those of its predecessor.
package lease
