package findings

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"namesrv/internal/settings"
	"namesrv/internal/util/shell"
)

// replicaSettings contains the usual values of a distant replica.
var replicaSettings = map[string]string{settings.ReadConsistency: "local", settings.RaftProfile: "wan"}

// unsafeSwitches contains the settings that should be off wherever they differ, even if most peers have them on.
var unsafeSwitches = []string{settings.AccessIgnore, settings.TrustedNetwork}

// differentSettings finds settings whose values differ between the peers, although they should be the same everywhere.
// It checks only settings that each peer reads from its own configuration.
func differentSettings(in *Input) (found []Finding) {
	peers := in.respondingPeers()
	values := comparableSettings(peers)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		key, _ := settings.Lookup(name)
		compared := slices.DeleteFunc(slices.Clone(peers), func(p *Peer) bool {
			_, isReported := values[name][p]
			mayDiffer := p.Replica && !key.IsComparedOnReplicas()
			return !isReported || mayDiffer
		})
		usual, others := mostFrequent(compared, func(p *Peer) string { return values[name][p] })
		if len(others) > 0 && slices.Contains(unsafeSwitches, name) {
			usual, others = "false", slices.DeleteFunc(compared, func(p *Peer) bool { return values[name][p] == "false" })
		}
		for _, p := range others {
			value, fix := values[name][p], changeSetting(p, name, usual)
			if replicaSettings[name] == value && value != "" {
				fix += "\n" + byHand("or, if it is meant to be a cross-region replica, run: %s", shell.Command("namesrv cluster demote", p.ID))
			}
			found = append(found, Finding{
				Title: fmt.Sprintf("Peer %s has %s, but other peers have %s",
					p.ID, describeSetting(name, value), cmp.Or(usual, "no value")),
				Affects: cmp.Or(effectOfDifference(name), "The peers can behave differently."),
				About:   append(about(kindPeer, p.ID), about(kindSetting, name)...),
				Fix:     fix,
				detail:  p.ID + " " + name,
			})
		}
	}
	return found
}

// comparableSettings returns the values by setting and peer. A peer of 1.10.0 reports only some settings, and not in their
// normal form. While there is one, these settings are compared in its form.
func comparableSettings(peers []*Peer) map[string]map[*Peer]string {
	hasOldPeer := slices.ContainsFunc(peers, func(p *Peer) bool { return p.Compared == nil })
	values := make(map[string]map[*Peer]string)
	add := func(p *Peer, reported map[string]string) {
		for name, value := range reported {
			if values[name] == nil {
				values[name] = make(map[*Peer]string)
			}
			values[name][p] = value
		}
	}
	for _, p := range peers {
		if add(p, p.Compared); hasOldPeer {
			add(p, p.Settings)
		}
	}
	return values
}

func describeSetting(name, value string) string {
	if value == "" || value == settings.AnyValue {
		return cmp.Or(value, "no value") + " for " + name
	}
	return name + "=" + value
}

// changeSetting returns steps for the peer's own host, because each peer can have its own token, and its HTTP port may
// be unreachable from elsewhere. The command is a comment: pasted on another host, it would change the wrong peer.
func changeSetting(p *Peer, name, value string) string {
	restart := byHand("restart %s with %s, like the others", p.ID, describeSetting(name, value))
	if key, _ := settings.Lookup(name); !key.IsDynamic || p.Admin == "" {
		return restart
	}
	command := shell.Command("namesrv config set", name+"="+value)
	if ip, ok := ipOf(p.Admin); ok && ip.IsLoopback() { // several peers may share the host
		command += " --admin " + shell.Word(p.Admin)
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
