package verdict

import (
	"slices"
	"strconv"

	"namesrv/admin/api"
	"namesrv/findings"
	"namesrv/fsm"
)

// Of returns the verdict about a cluster, from the status and the tables of one peer, and the problems that it has found.
func Of(status api.Status, state *fsm.State, found []findings.Finding) api.Verdict {
	switch {
	case !status.Formed:
		return api.Verdict{Level: api.Warn, Text: "Waiting to become part of a cluster"}
	case !status.Linearizable:
		return api.Verdict{Level: api.Bad, Text: "No leader: nothing can be changed, and what you see may be outdated"}
	}
	level := api.Warn
	if slices.ContainsFunc(found, func(f findings.Finding) bool { return f.Broken }) {
		level = api.Bad
	}
	switch blocked, stopped := countBlocked(state), countStopped(state); {
	case blocked == 1:
		return api.Verdict{Level: api.Bad, Text: "Producers cannot send to 1 topic"}
	case blocked > 1:
		return api.Verdict{Level: api.Bad, Text: "Producers cannot send to " + strconv.Itoa(blocked) + " topics"}
	case stopped == 1: // no finding reports this, because somebody has stopped the broker on purpose
		return api.Verdict{Level: level, Text: "1 topic has no route, because its broker was stopped"}
	case stopped > 1:
		return api.Verdict{Level: level, Text: strconv.Itoa(stopped) + " topics have no route, because their brokers were stopped"}
	case len(found) == 1:
		return api.Verdict{Level: level, Text: "Serving, one thing to look at"}
	case len(found) > 1:
		return api.Verdict{Level: level, Text: "Serving, " + inWords(len(found)) + " things to look at"}
	case state.Counts().Brokers == 0:
		return api.Verdict{Level: api.Warn, Text: "Serving, but no broker is registered"}
	}
	return api.Verdict{Level: api.Good, Text: "Serving, all is well"}
}

// inWords returns a small number as a word.
func inWords(n int) string {
	words := []string{"no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten", "eleven", "twelve"}
	if n < len(words) {
		return words[n]
	}
	return strconv.Itoa(n)
}
