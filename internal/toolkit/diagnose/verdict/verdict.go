package verdict

import (
	"slices"
	"strconv"
	"strings"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/diagnose/fleet"
)

// Of returns the verdict about a cluster, from the status and the tables of one peer, and the problems that it has found.
func Of(status api.Status, m *fleet.Model, found []api.Finding) api.Verdict {
	return withUnknownTopics(fromKnownTopics(status, m, found), len(m.State().DroppedLists()))
}

// withUnknownTopics says that a verdict cannot count the topics of some brokers.
func withUnknownTopics(v api.Verdict, brokers int) api.Verdict {
	if brokers == 0 {
		return v
	}
	if v.Level == api.Good {
		v.Level, v.Text = api.Warn, "Serving"
	}
	whose := "1 broker that is gone"
	if brokers > 1 {
		whose = strconv.Itoa(brokers) + " brokers that are gone"
	}
	v.Text += ". Not counted: the topics of " + whose + ", because the lists of lost topics are full"
	return v
}

func fromKnownTopics(status api.Status, m *fleet.Model, found []api.Finding) api.Verdict {
	disks := failedDisks(found, status.ID)
	isClosed := slices.ContainsFunc(found, func(f api.Finding) bool { return f.Rule == findings.NoReaders && f.Broken })
	switch isolated := status.Alone; {
	case status.Removed:
		return api.Verdict{Level: api.Warn, Text: "Peer " + status.ID + " was removed from its cluster"}
	case isolated != nil && isolated.Cause != api.CauseNoLeader && (status.Formed || isolated.Cause.IsDisk()):
		return api.Verdict{Level: api.Bad, Text: outage("Peer "+status.ID+" is isolated because "+isolated.Cause.Clause(), " on this peer", status, m, isClosed)}
	case !status.Formed:
		return api.Verdict{Level: api.Warn, Text: "Waiting to join a cluster"}
	case !status.Linearizable && disks != "":
		return api.Verdict{Level: api.Bad, Text: outage(leaderless(status)+" ("+disks+")", "", status, m, isClosed)}
	case !status.Linearizable:
		return api.Verdict{Level: api.Bad, Text: outage(leaderless(status), "", status, m, isClosed)}
	}
	level := api.Warn
	if slices.ContainsFunc(found, func(f api.Finding) bool { return f.Broken }) {
		level = api.Bad
	}
	failing := countFailures(m)
	switch {
	case isClosed:
		return api.Verdict{Level: api.Bad, Text: "Clients get no routes, because of the access policy"}
	case failing.blocked > 0:
		return api.Verdict{Level: api.Bad, Text: failing.sentence()}
	case disks != "":
		return api.Verdict{Level: api.Bad, Text: "Serving, but " + disks}
	}
	var sentences []string
	if problems := findings.Count(findings.Problems(found)); problems > 0 {
		sentences = append(sentences, needAttention(problems))
	}
	if text := failing.sentence(); text != "" {
		level, sentences = api.Bad, append(sentences, text)
	}
	// No finding reports these two, because the stop was intended.
	if stopped := countStopped(m); stopped > 0 {
		sentences = append(sentences, haveNoRoute(stopped))
	}
	if failing.writersStopped > 0 {
		sentences = append(sentences, haveNoWriter(failing.writersStopped))
	}
	switch {
	case len(sentences) > 0:
		return api.Verdict{Level: level, Text: strings.Join(sentences, ". ")}
	case m.State().Counts().Brokers == 0:
		return api.Verdict{Level: api.Warn, Text: "Serving, but no broker is registered"}
	}
	return api.Verdict{Level: api.Good, Text: "Serving, no problems found"}
}

// sentence names the worst kind of failure, or returns "" if there is none.
func (f failures) sentence() string {
	switch {
	case f.blocked > 0:
		return "Producers cannot send to " + countOfTopics(f.blocked)
	case f.partlyWritable > 0:
		return "Some sends to " + countOfTopics(f.partlyWritable) + " fail"
	case f.partlyReadable > 0:
		return "Consumers cannot read all queues of " + countOfTopics(f.partlyReadable)
	}
	return ""
}

func countOfTopics(n int) string {
	if n == 1 {
		return "1 topic"
	}
	return strconv.Itoa(n) + " topics"
}

func needAttention(problems int) string {
	if problems == 1 {
		return "Serving, but 1 problem needs attention"
	}
	return "Serving, but " + strconv.Itoa(problems) + " problems need attention"
}

func haveNoRoute(topics int) string {
	if topics == 1 {
		return "1 topic has no route, because its broker was stopped"
	}
	return strconv.Itoa(topics) + " topics have no route, because their brokers were stopped"
}

func haveNoWriter(topics int) string {
	if topics == 1 {
		return "Producers cannot send to 1 topic, because its writable broker was stopped"
	}
	return "Producers cannot send to " + countOfTopics(topics) + ", because their writable brokers were stopped"
}

// outage is the verdict of a peer without current tables. It begins with what operators ask first.
func outage(cause, where string, status api.Status, m *fleet.Model, isClosed bool) string {
	if status.Alone == nil { // the first moments without a leader
		return cause + ": requests wait for an election"
	}
	if status.Alone.Refuses || !status.Formed || isClosed {
		return cause + ": routes are not served, and writes are unavailable" + where
	}
	clause := cause + ": routes are still served, but writes are unavailable" + where
	if text := countFailures(m).sentence(); text != "" {
		return clause + ". " + text
	}
	return clause
}

// leaderless names the state of a peer without a leader. An ordinary election ends before the peer is isolated, and is not
// a loss of quorum.
func leaderless(status api.Status) string {
	if status.Alone == nil {
		return "No leader"
	}
	return "Quorum lost"
}

// failedDisks says what is wrong with the disks of the other peers, as in "the disk of n2 is full". It ignores the peer
// self, whose status is newer than the findings.
func failedDisks(found []api.Finding, self string) string {
	var clauses []string
	for _, f := range found {
		if f.Cause.IsDisk() && f.About[0].Name != self {
			clauses = append(clauses, strings.Replace(f.Cause.Clause(), "its disk", "the disk of "+f.About[0].Name, 1))
		}
	}
	return strings.Join(clauses, " and ")
}
