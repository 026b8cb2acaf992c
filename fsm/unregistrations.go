package fsm

import (
	"slices"

	"namesrv/fsm/fsmpb"
)

// A broker still responds to probes for some seconds after it has unregistered, so the replay of an older registration
// would list it again. The tables therefore remember recent unregistrations, also those of brokers that were not listed.
// They only postpone a replay: an isolated peer may not know of an unregistration that preceded the broker's restart.

const (
	// stoppingMillis is how long a broker may still respond after it has unregistered. A peer offers a doubted journal
	// entry until it is older than this, so the registration of a restarted broker is only postponed.
	stoppingMillis = 10_000

	// maxUnregistrations is how many unregistrations the tables remember within that time.
	maxUnregistrations = 1024
)

const whyUnregistered = "unregistered: the broker was stopped"

// Unregister returns the command for request code 104. The second argument is [RegisteredBroker.LogIndex], or 0 if the
// broker is not listed.
func Unregister(key string, registered uint64) Proposal {
	p := RemoveBrokers([]Removal{{Key: key, LogIndex: registered, Why: whyUnregistered}})
	p.message.GetRemove().Unregistered = true
	return p
}

// NeedsUnregistration reports whether the unregistration of a broker that is not listed must be logged nevertheless.
// The time is in milliseconds since 1970.
func (s *State) NeedsUnregistration(key string, millis int64) bool {
	return s.recentUnregistration(key, millis) == nil
}

// MayBeStopping reports whether a late registration would list a broker that has probably unregistered since, and may
// still respond at the given time, in milliseconds since 1970.
func (s *State) MayBeStopping(l JournalEntry, millis int64) bool {
	u := s.recentUnregistration(l.Key, millis)
	return u != nil && u.Index > l.Since && l.registration() != nil && s.RegisteredByKey(l.Key) == nil
}

func (s *State) recentUnregistration(key string, millis int64) *fsmpb.Unregistration {
	for _, u := range s.unregistrations {
		if u.Key == key && isRecent(u, millis) {
			return u
		}
	}
	return nil
}

// isRecent also limits the time in the future, because the clocks of two leaders can differ.
func isRecent(u *fsmpb.Unregistration, millis int64) bool {
	return millis-stoppingMillis < u.Millis && u.Millis < millis+stoppingMillis
}

// withUnregistration remembers an unregistration, and forgets those that are no longer recent.
func (s *State) withUnregistration(key string, index uint64, millis int64) *State {
	list := slices.DeleteFunc(slices.Clone(s.unregistrations), func(u *fsmpb.Unregistration) bool {
		return u.Key == key || !isRecent(u, millis)
	})
	list = append(list, &fsmpb.Unregistration{Key: key, Index: index, Millis: millis})
	next := *s
	next.unregistrations = list[max(0, len(list)-maxUnregistrations):]
	return &next
}
