// Package lease lets a peer serve reads without a read index for each of them.
//
// A lease comes with a read index. It is the leader's promise to log no write until the lease has expired, or its
// holder has acknowledged a revocation. The holder counts [Time] from before its request, and the leader from the
// request's arrival, so the lease expires at the holder first. The clocks need not agree, but must run at about the
// same speed.
//
// A new leader does not know its predecessor's holders, so it treats every member as one.
package lease
