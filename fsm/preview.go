package fsm

// Preview returns the outcome that a registration would have as the next log entry, without its notices. Unlike
// [State.Register], it also applies [Options.MaxTableBytes]. It may report Changed instead of Conflict: both need a log entry.
func (s *State) Preview(r *Registration) RegisterOutcome {
	if s.isNewAndFits(r) {
		return RegisterOutcome{Changed: true}
	}
	next, outcome := s.Register(r, 0)
	if _, res := s.enforceSize(registerCommand{r: r}, next, Result{}); res.Remark != "" {
		return RegisterOutcome{Refused: res.Remark}
	}
	outcome.Notices = nil
	return outcome
}

// isNewAndFits reports whether a registration has a new table of topics, and is far from all limits. Its preview then need
// not store the topics, which would double the work for a fleet that starts.
func (s *State) isNewAndFits(r *Registration) bool {
	const growth = 16 // no part of a registration takes more in the tables than this multiple of its encoded size
	known := s.Live(r.Cluster, r.Broker, r.Addr)
	return len(r.Topics) > 1 && (known == nil || known.DataVersion != r.DataVersion) && r.Broker != "" && r.Addr != "" && r.Cluster != "" &&
		r.topicCount() <= s.options.MaxTopicsPerRegistration && int64(s.TopicsAt(r.Broker))+r.topicCount() <= s.topicLimit() &&
		s.Bytes()+int64(groupBytes+liveBytes+growth*r.MaxEncoded()) <= s.options.MaxTableBytes-s.options.MaxTableBytes/10
}

// IsUnchanged reports whether a registration is accepted, and leaves the tables as they are.
func (o RegisterOutcome) IsUnchanged() bool { return !o.Changed && !o.Conflict && o.Refused == "" }
