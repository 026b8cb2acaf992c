package fsm

// UnknownHost is the host of a broker whose registration was converted from format 1, which stored none. No request can
// come from this host. Only clusters at feature level 2 contain it, because earlier binaries lack the rules below.
//
// Format 1 also did not store what the broker has declared, so
// a permission that an administrator has removed looks like a declaration that the broker has changed since. Therefore
// the settings in effect stay until the broker sends a new DataVersion, as they did in format 1.
const UnknownHost = "unknown"

// convertedVersion is the version of a Restore command whose tables contain UnknownHost.
const convertedVersion = 2

// keepsConverted reports whether the queue settings of the group were converted from format 1, and must stay in effect.
// The argument says whether the registration has a new DataVersion. In that case, they count as converted no longer.
func (g *registering) keepsConverted(isNew bool) bool {
	of, _ := g.d.index.Get(g.after.Name)
	if of.host != UnknownHost {
		return false
	}
	if isNew {
		of.host = ""
		g.d.index.Put(g.after.Name, of)
	}
	return !isNew
}

// hasConverted reports whether the tables contain UnknownHost.
func (s *State) hasConverted() bool {
	for _, of := range s.index.Pairs() {
		if of.host == UnknownHost {
			return true
		}
	}
	_, found := s.hosts.Get(UnknownHost)
	return found
}
