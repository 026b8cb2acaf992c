package loglimit

import (
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

const (
	// pause is the minimum time between two log lines about the same subject.
	pause = time.Minute

	// maxSubjects is about how many subjects a Limit allows lines in a minute. It is enough for 500 masters and their
	// slaves that start together.
	maxSubjects = 1000
)

var seed = maphash.MakeSeed()

// Limit allows one log line a minute about each subject, such as an address, and 1,000 lines a minute in total. Its zero
// value is ready to use. Its methods may be called from any goroutine.
type Limit struct {
	mu      sync.Mutex           // this mutex guards the fields below
	logged  map[uint64]time.Time // time of the last line, by the hash of its subject, because a subject can be long
	since   time.Time            // time at which the map above was last empty
	dropped int                  // number of lines that For has dropped since it last allowed one
}

// For returns the next line about a subject. If the line is above the limit, writing it does nothing. The next line that
// is written ends with the number of such lines in the field "dropped".
func (l *Limit) For(log hclog.Logger, subject string) Line {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.allowLocked(subject) {
		l.dropped++
		return Line{}
	}
	line := Line{log: log, dropped: l.dropped}
	l.dropped = 0
	return line
}

// Line is one log line that is not written yet. Call one of its methods, once.
type Line struct {
	log     hclog.Logger // nil if the line is dropped
	dropped int
}

// Log writes the line at the given level.
func (l Line) Log(level hclog.Level, what string, fields ...any) {
	if l.dropped > 0 {
		fields = append(slices.Clip(fields), "dropped", l.dropped)
	}
	if l.log != nil {
		l.log.Log(level, what, fields...)
	}
}

// Info writes the line at the level Info.
func (l Line) Info(what string, fields ...any) { l.Log(hclog.Info, what, fields...) }

// Warn writes the line at the level Warn.
func (l Line) Warn(what string, fields ...any) { l.Log(hclog.Warn, what, fields...) }

// Allow reports whether a log line about the subject may be written now. If so, it assumes that the caller writes the
// line. Allow is for warnings about a lasting state, whose repetitions nobody needs to count.
func (l *Limit) Allow(subject string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.allowLocked(subject)
}

func (l *Limit) allowLocked(subject string) bool {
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
