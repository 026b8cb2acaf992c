package findings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"namesrv/internal/settings"
)

// replicaSettings contains the settings in which a distant replica has good reasons to differ, with its usual values.
var replicaSettings = map[string]string{settings.ReadConsistency: "local", settings.RaftProfile: "wan"}

// differentSettings finds settings whose values differ between the peers, although they should be the same everywhere.
// It checks only settings that each peer reads from its own configuration.
func differentSettings(s *Input) (found []Finding) {
	peers := s.respondingPeers()
	names := make(map[string]bool)
	for _, p := range peers {
		for name := range p.Settings {
			names[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		compared := peers
		if replicaSettings[name] != "" {
			compared = slices.DeleteFunc(slices.Clone(peers), func(p *Peer) bool { return p.Replica })
		}
		usual, others := mostFrequent(compared, func(p *Peer) string { return p.Settings[name] })
		for _, p := range others {
			fix := changeSetting(p, name, usual)
			if replicaSettings[name] == p.Settings[name] && replicaSettings[name] != "" {
				fix += "\n" + byHand("or, if it is meant to be a cross-region replica, run: %s", Command("namesrv cluster demote", p.ID))
			}
			found = append(found, Finding{
				Title: fmt.Sprintf("Peer %s has %s=%s, but other peers have %s",
					p.ID, name, p.Settings[name], cmp.Or(usual, "no value")),
				Affects: "Clients get different responses depending on which peer they query.",
				About:   append(about(kindPeer, p.ID), about(kindSetting, name)...),
				Fix:     fix,
				detail:  p.ID + " " + name,
			})
		}
	}
	return found
}

// changeSetting returns steps for the peer's own host, because each peer can have its own token, and its HTTP port may
// be unreachable from elsewhere. The command is a comment: pasted on another host, it would change the wrong peer.
func changeSetting(p *Peer, name, value string) string {
	restart := byHand("restart %s with the setting %s=%s, like the others", p.ID, name, value)
	if key, _ := settings.Lookup(name); !key.IsDynamic || p.Admin == "" {
		return restart
	}
	command := Command("namesrv config set", name+"="+value)
	if ip, ok := ipOf(p.Admin); ok && ip.IsLoopback() { // several peers may share the host
		command += " --admin " + Word(p.Admin)
	}
	return restart + "\n" + byHand("or, unless it has a read-only properties file, run on %s: %s", p.ID, command)
}

// mostFrequent returns the most frequent value of a setting, and the peers that have another value. If two values are
// equally frequent, the greater one counts, so that every peer reports the same.
func mostFrequent(peers []*Peer, value func(*Peer) string) (usual string, others []*Peer) {
	times := make(map[string]int)
	for _, p := range peers {
		times[value(p)]++
	}
	for v, n := range times {
		if n > times[usual] || n == times[usual] && v > usual {
			usual = v
		}
	}
	for _, p := range peers {
		if value(p) != usual {
			others = append(others, p)
		}
	}
	return usual, others
}
