package fsm

import "slices"

// What happens while the cluster has no leader reaches the log later. Its events get the time at which it happened.
// Times are in milliseconds since 1970, and 0 means the time of the log entry.

// Backdated returns the removal of a broker that died at an earlier time. The last argument is the cluster's feature level.
func (r Removal) Backdated(died int64, level uint32) Removal {
	if rulesAt(level).backdatesEvents {
		r.millis = died
	}
	return r
}

// Backdated returns the entry with the time at which its peer received it. The last argument is the cluster's
// feature level.
func (l JournalEntry) Backdated(received int64, level uint32) JournalEntry {
	if rulesAt(level).backdatesEvents {
		l.millis = received
	}
	return l
}

// timesOf returns nil if no removal is backdated, so that the command has no field that release 1.8.0 would refuse.
func timesOf(list []Removal) (millis []int64) {
	if !slices.ContainsFunc(list, func(r Removal) bool { return r.millis != 0 }) {
		return nil
	}
	for _, r := range list {
		millis = append(millis, r.millis)
	}
	return millis
}

// eventTime returns the time of an event. A command can state an earlier time than that of its log entry; 0 states none.
func eventTime(stated, logged int64) int64 {
	if stated <= 0 {
		return logged
	}
	return min(stated, logged)
}
