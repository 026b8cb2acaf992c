package masters

import "maps"

// Offsets contains an offset in the group's log for some of its members, by ID. It must not be changed in place.
type Offsets map[int64]int64

// Without returns the offsets for which isGone is false.
func (o Offsets) Without(isGone func(id, offset int64) bool) Offsets {
	rest := maps.Clone(o)
	maps.DeleteFunc(rest, isGone)
	return rest
}

// Progress raises [Record.Had].
type Progress struct {
	SyncEpoch int32 // of the record on which it is based
	Had       Offsets
}

// WithProgress returns the record with higher offsets for its members. It returns s itself, which can be nil, if none
// is higher, or if the master or the in-sync set has changed since.
func (s *Record) WithProgress(p Progress) *Record {
	if s == nil || s.SyncEpoch != p.SyncEpoch || s.IsNew() {
		return s
	}
	higher := p.Had.Without(func(id, offset int64) bool {
		_, isMember := s.Member(id)
		return !isMember || offset <= s.Had[id]
	})
	if len(higher) == 0 {
		return s
	}
	next := *s
	next.Had = make(Offsets)
	maps.Copy(next.Had, s.Had)
	maps.Copy(next.Had, higher)
	return &next
}

// hadWithSlaves returns Had for a master that is no longer alone. Its new slaves may still lack what it had then, and
// must be able to replace it.
func (s *Record) hadWithSlaves() Offsets {
	had := s.Had.Without(func(id, _ int64) bool { return id == s.Master })
	for id, offset := range s.Had {
		if id != s.Master {
			had[s.Master] = max(had[s.Master], offset)
		}
	}
	return had
}

// Restart says that the master of an epoch has started again; see [Record.Restarted].
type Restart struct{ MasterEpoch int32 }

// Apply implements [Change]. It ignores a record with a later epoch, which no earlier process can have begun.
func (c Restart) Apply(_ string, s *Record, _ Rules) (*Record, error) {
	if s == nil || s.Master == 0 || s.MasterEpoch != c.MasterEpoch || s.Restarted {
		return s, nil
	}
	next := *s
	next.Restarted = true
	return &next, nil
}
