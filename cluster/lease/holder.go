package lease

import (
	"sync"
	"time"
)

const (
	renewAfter  = Time * 3 / 4          // a busy holder starts a read-index round when its lease is this old
	longestTrip = 10 * time.Millisecond // a peer whose read index takes longer would delay every write
)

// Holder is the side of a peer that serves queries. While the peer is busy, each of its read-index rounds also requests
// a lease.
type Holder struct {
	// Renew starts a read-index round, and must not block.
	Renew func()

	mu          sync.Mutex   // guards the fields below
	began       time.Time    // of the newest lease; zero if it was revoked
	renewed     time.Time    // began of the last lease for which Renew was called
	queries     [2]time.Time // of the last two queries, the older one first
	requested   time.Time    // when a lease was last requested
	revocations uint64
	isFar       bool
	isStopped   bool
}

// Request identifies one request for a lease.
type Request struct {
	sent        time.Time
	revocations uint64
}

// Use counts a query, and reports whether this peer has a lease. It renews a lease that is about to expire.
func (h *Holder) Use() bool {
	h.mu.Lock()
	now := time.Now()
	h.queries = [2]time.Time{h.queries[1], now}
	// The monotonic clock stands still while a machine is suspended, so the wall clock counts too.
	age := max(now.Sub(h.began), now.Round(0).Sub(h.began.Round(0)))
	isValid := age < Time
	needsRenewal := isValid && age > renewAfter && !h.renewed.Equal(h.began)
	if needsRenewal {
		h.renewed = h.began
	}
	h.mu.Unlock()
	if needsRenewal {
		h.Renew()
	}
	return isValid
}

// Request must be called before a request for a read index is built. It reports whether to ask for a lease with it.
func (h *Holder) Request() (r Request, isWanted bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	isBusy := now.Sub(h.queries[0]) < Time
	if isWanted = isBusy && !h.isFar && !h.isStopped; isWanted {
		h.requested = now
	}
	return Request{sent: now, revocations: h.revocations}, isWanted
}

// Stop requests no further leases. It returns for about how long the leader may still want to revoke one.
func (h *Holder) Stop() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.isStopped = true
	return max(0, time.Until(h.requested.Add(MaxWait)))
}

// Granted begins a lease, unless a revocation has overtaken it. This peer must have applied the log up to the read
// index that came with the lease.
func (h *Holder) Granted(r Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if r.revocations == h.revocations && r.sent.After(h.began) {
		h.began = r.sent
	}
}

// Revoke ends the lease, and voids those that have been requested but have not arrived yet.
func (h *Holder) Revoke() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.began = time.Time{}
	h.revocations++
}

// Measured must be called with the time that each read index has taken.
func (h *Holder) Measured(took time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.isFar = took > longestTrip
}
