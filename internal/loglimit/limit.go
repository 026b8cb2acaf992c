package loglimit

import (
	"hash/maphash"
	"sync"
	"time"
)

const (
	// pause is the minimum time between two log lines about the same subject.
	pause = time.Minute

	// maxSubjects is how many log lines a Limit allows in a minute, about all subjects together.
	maxSubjects = 200

	// maxClients is the number of clients for which a PerClient keeps separate limits. All further clients share one
	// limit.
	maxClients = 200

	// maxLines is how many log lines a PerClient allows in a minute for all clients together. After that, it still
	// allows one line for each client that has not caused any. Without this limit, an attacker with many addresses
	// could fill the disk.
	maxLines = 1000
)

var seed = maphash.MakeSeed()

// Limit allows one log line a minute about each subject, such as an address, and 200 lines a minute in total. Its zero
// value is ready to use. Allow may be called from any goroutine.
type Limit struct {
	mu     sync.Mutex           // this mutex guards the fields below
	logged map[uint64]time.Time // time of the last line, by the hash of its subject, because a subject can be long
	since  time.Time            // time at which the map above was last empty
}

// Allow reports whether a log line about the subject may be written now. If so, it assumes that the
// caller writes the line.
func (l *Limit) Allow(subject string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now, key := time.Now(), maphash.String(seed, subject)
	last, found := l.logged[key]
	if found && now.Sub(last) < pause {
		return false
	}
	if !found && len(l.logged) >= maxSubjects {
		if now.Sub(l.since) < pause {
			return false
		}
		l.logged = nil
	}
	if l.logged == nil {
		l.logged, l.since = make(map[uint64]time.Time), now
	}
	l.logged[key] = now
	return true
}

// PerClient has a Limit for each client, so that one client cannot use up the limit of the others. Its zero value is
// ready to use. Allow may be called from any goroutine.
type PerClient struct {
	mu      sync.Mutex        // this mutex guards the fields below
	clients map[string]*Limit // limits of log lines by client IP address
	lines   int               // number of log lines that were allowed since the last reset
	since   time.Time         // time of the last reset, which happens once a minute
}

// Allow reports whether a log line about the subject may be written now. The first argument is the IP address of the
// client that has caused the line.
func (p *PerClient) Allow(client, subject string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := time.Now(); now.Sub(p.since) >= pause {
		p.clients, p.lines, p.since = make(map[string]*Limit), 0, now
	}
	if p.clients[client] == nil && len(p.clients) >= maxClients {
		client = "" // all further clients share one limit
	}
	limit := p.clients[client]
	switch {
	case limit == nil:
		limit = new(Limit)
		p.clients[client] = limit
	case p.lines >= maxLines:
		return false
	}
	if !limit.Allow(subject) {
		return false
	}
	p.lines++
	return true
}

// maxNamed is the number of subjects that an EachSubject remembers.
const maxNamed = 1 << 16

// EachSubject allows one log line a minute for each subject, however many subjects there are. Use it only for lines that
// an attacker with many addresses must not be able to suppress. Its zero value is ready to use. Allow may be called
// from any goroutine.
type EachSubject struct {
	mu    sync.Mutex      // this mutex guards the fields below
	named map[uint64]bool // hashes of the subjects that have caused a line since the last reset
	since time.Time       // time of the last reset, which happens once a minute, or after maxNamed subjects
}

// Allow reports whether a log line about the subject may be written now.
func (e *EachSubject) Allow(subject string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if now := time.Now(); now.Sub(e.since) >= pause || len(e.named) == maxNamed {
		e.named, e.since = make(map[uint64]bool), now
	}
	key := maphash.String(seed, subject)
	isNew := !e.named[key]
	e.named[key] = true
	return isNew
}
