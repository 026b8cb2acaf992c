package register

import (
	"maps"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/internal/nameserver/reginterval"
	"namesrv/remoting/protocol"
)

// A broker sends the same topic table every 30 s, whole or in parts, and it can have several megabytes. As long as
// neither a part nor the tables change, a peer need not decode the part again.
//
// A broker that increments its data version for each part would still cause a log entry every time. A peer skips that
// entry if the broker is visibly repeating itself: it counts parts, this part and the one before are both known, and
// the counter has advanced by exactly one, so the peer has missed nothing. See also [fsm.SkippedVersion].

const (
	partMemory = 2 * reginterval.Max // a part stays known at least this long

	// A broker gets room for spareParts, and one more for each topicsPerPart stored topics. The default part has 800.
	spareParts    = 16
	topicsPerPart = 10

	// Large parts that follow each other within roundTime count as one registration, and share one read index.
	roundTime = 250 * time.Millisecond
	largePart = 16 << 10 // bytes; about 100 topics, so not an incremental registration
)

// partResult is the result of comparing a part with the tables.
type partResult uint8

const (
	notCompared partResult = iota
	unchanged              // with the stored data version, the part changes nothing
	onlyVersion            // with a later data version, it changes only that version
)

type tablePart struct {
	verdict  partResult
	cacheKey uint32 // the verdict holds while this equals senderState.cacheKeyCount
}

// senderState is what a peer remembers about the registrations of one broker.
type senderState struct {
	cacheKey      fsm.RegistrationCacheKey // the tables at the last comparison
	cacheKeyCount uint32                   // number of times that cacheKey has changed

	recent, older map[uint64]tablePart // two generations, so that unused parts are forgotten
	rotated       time.Time

	last        protocol.DataVersion // of the last accepted registration
	isRepeating bool                 // that registration was a known part with a new data version
	countsParts bool                 // no version has repeated since a known part that was not incremental
	skipped     fsm.SkippedVersion

	lastPart  uint64
	confirmed confirmation
}

// confirmation is a read index with which the leader has said that the broker stays registered.
type confirmation struct {
	conn uint64 // over which the broker was registering
	at   time.Time
}

func (s *senderState) find(id uint64) (p tablePart, isKnown bool) {
	if p, isKnown = s.recent[id]; !isKnown {
		p, isKnown = s.older[id]
	}
	return p, isKnown
}

func (s *senderState) store(id uint64, p tablePart, topics int) {
	_, isRecent := s.recent[id]
	isFull := !isRecent && len(s.recent) >= spareParts+topics/topicsPerPart
	if isFull || time.Since(s.rotated) > partMemory {
		s.older, s.recent, s.rotated = s.recent, make(map[uint64]tablePart), time.Now()
	}
	s.recent[id] = p
}

func (s *senderState) verdictOn(id uint64, cacheKey fsm.RegistrationCacheKey) partResult {
	if p, _ := s.find(id); p.cacheKey == s.cacheKeyCount && s.cacheKey == cacheKey {
		return p.verdict
	}
	return notCompared
}

// maySkip reports whether the broker is repeating itself, and has only advanced its counter.
func (s *senderState) maySkip(r *registration, registered *fsm.RegisteredBroker) bool {
	_, isKnown := s.find(r.part)
	next, stored := r.version, registered.DataVersion
	isNext := next.StateVersion == s.last.StateVersion && next.Counter == s.last.Counter+1
	isAhead := next.StateVersion == stored.StateVersion && next.Counter > stored.Counter
	isRestored := stored.Counter == 0 && stored.Timestamp == 0 // every restore stores this version again
	return s.countsParts && s.isRepeating && isKnown && isNext && isAhead && !isRestored
}

// repeatCache recognizes registrations that need no log entry.
type repeatCache struct {
	mu       sync.Mutex // guards the fields below, and the senders
	byBroker map[string]*senderState
	cleanAt  int // number of senders at which those that are no longer registered are forgotten
}

func (c *repeatCache) senderLocked(key string, state *fsm.State) *senderState {
	if s := c.byBroker[key]; s != nil {
		return s
	}
	if len(c.byBroker) >= c.cleanAt {
		maps.DeleteFunc(c.byBroker, func(key string, _ *senderState) bool { return state.RegisteredByKey(key) == nil })
		c.cleanAt = 2*len(c.byBroker) + 16
	}
	if c.byBroker == nil {
		c.byBroker = make(map[string]*senderState)
	}
	c.byBroker[key] = new(senderState)
	return c.byBroker[key]
}

// continuesRound reports whether a registration is a further part of a table whose read index this peer has just got.
// Like a whole table, the round then takes effect at that moment. The read index is most of the cost of a known part.
func (c *repeatCache) continuesRound(r *registration) bool {
	if len(r.req.Body) < largePart {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.byBroker[r.who.key()]
	return s != nil && s.lastPart != r.part && s.confirmed.conn == r.from.ID() && time.Since(s.confirmed.at) < roundTime
}

// recognize reports whether an earlier comparison shows that a registration needs no log entry. It needs no decoded body.
func (c *repeatCache) recognize(r *registration, state *fsm.State) bool {
	registered, cacheKey := state.RegisteredByKey(r.who.key()), r.cacheKeyIn(state)
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.byBroker[r.who.key()]
	if s == nil || registered == nil {
		return false
	}
	switch s.verdictOn(r.digest, cacheKey) {
	case unchanged:
		if !r.hasVersion {
			r.version = registered.DataVersion // the digest covers it
		}
		return r.version == registered.DataVersion && r.version == s.skipped.VersionOf(registered)
	case onlyVersion:
		if r.hasVersion && s.maySkip(r, registered) {
			r.skip(registered)
			return true
		}
	}
	return false
}

// maySkip reports whether a decoded registration may go unlogged if it changes only the data version.
func (c *repeatCache) maySkip(r *registration, registered *fsm.RegisteredBroker) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.byBroker[r.who.key()]
	return s != nil && registered != nil && s.maySkip(r, registered)
}

// remember stores the verdict on a part.
func (c *repeatCache) remember(r *registration, id uint64, v partResult, state *fsm.State) {
	cacheKey := r.cacheKeyIn(state)
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.senderLocked(r.who.key(), state)
	if s.cacheKey != cacheKey {
		s.cacheKey = cacheKey
		s.cacheKeyCount++
	}
	s.store(id, tablePart{v, s.cacheKeyCount}, state.TopicsAt(r.who.broker))
}

// isKnown reports whether the broker has sent a part before.
func (c *repeatCache) isKnown(r *registration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.byBroker[r.who.key()]
	if s == nil {
		return false
	}
	_, isKnown := s.find(r.part)
	return isKnown
}

// accepted must be called when a registration has been accepted.
func (c *repeatCache) accepted(r *registration, state *fsm.State, isJournaled bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.senderLocked(r.who.key(), state)
	p, _ := s.find(r.part)
	s.store(r.part, p, state.TopicsAt(r.who.broker))
	if s.lastPart = r.part; !r.confirmed.IsZero() {
		s.confirmed = confirmation{r.from.ID(), r.confirmed}
	}
	hasAdvanced := r.version.Counter > s.last.Counter
	isFromTable := r.reg != nil && hasTopic(r.reg.Topics, builtInTopics[0])
	s.last, s.isRepeating = r.version, hasAdvanced && !r.isFirstSight
	s.countsParts = hasAdvanced && s.countsParts || s.isRepeating && isFromTable
	if !isJournaled { // a later journal entry can replace this one, and must then carry the skipped version
		s.skipped = r.skipped
	}
}

// skippedBy returns the data version of a broker that this peer has accepted without logging it.
func (c *repeatCache) skippedBy(key string) fsm.SkippedVersion {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.byBroker[key]; s != nil {
		return s.skipped
	}
	return fsm.SkippedVersion{}
}
