package fsm

// What happens while the cluster has no leader reaches the log later. Its events get the time at which it happened.
// Times are in milliseconds since 1970, and 0 means the time of the log entry.

// Backdated returns the removal of a broker that died at an earlier time.
func (r Removal) Backdated(died int64) Removal {
	r.millis = died
	return r
}

// Backdated returns the entry with the time at which its peer received it.
func (l JournalEntry) Backdated(received int64) JournalEntry {
	l.millis = received
	return l
}

// eventTime returns the time of an event. A command can state an earlier time than that of its log entry; 0 states none.
func eventTime(stated, logged int64) int64 {
	if stated <= 0 {
		return logged
	}
	return min(stated, logged)
}
