// Package reads makes reads linearizable. A read waits until this peer has applied the log up to a read index that the
// leader has confirmed with a quorum. Concurrent reads share one round of requests, and a busy peer uses leases.
package reads
