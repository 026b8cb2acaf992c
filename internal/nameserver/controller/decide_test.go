package controller

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"strings"
	"testing"

	"namesrv/fsm"
	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

const testEpoch = 7

// broker is the status of a member, with what the record says about it.
type broker struct {
	BrokerStatus
	hadUpTo      int64
	hasRestarted bool
}

// beating, silent and down return a broker whose log ends at an offset in testEpoch.
func beating(offset int64) broker { b := silent(offset); b.Beating = true; return b }
func silent(offset int64) broker  { b := down(offset); b.Alive = true; return b }
func down(offset int64) broker {
	return broker{End: protocol.LogEnd{Epoch: testEpoch, Offset: offset}, HasEnd: true}
}

// unheard returns a broker of which the peers have had only requests since they restarted, and no heartbeat.
func unheard() broker { return broker{Alive: true} }

func (b broker) had(offset int64) broker    { b.hadUpTo = offset; return b }
func (b broker) inEpoch(epoch int32) broker { b.End.Epoch = epoch; return b }
func (b broker) ranked(n int32) broker      { b.Priority = n; return b }
func (b broker) stopping() broker           { b.Stopping = true; return b }
func (b broker) restarted() broker          { b.hasRestarted = true; return b }
func (b broker) waiting() broker            { b.Waiting = true; return b }
func (b broker) ran() broker                { b.RanIn = testEpoch; return b }

// electionOfGroup returns the facts about brokers with the IDs 1, 2 and so on. Broker 1 is the master if any are in sync.
func electionOfGroup(inSync []int64, brokers ...broker) electionFacts {
	record := &masters.Record{Name: "a", MasterEpoch: testEpoch, InSync: inSync, Had: masters.Offsets{}}
	f := electionFacts{record: record, known: map[int64]BrokerStatus{}, request: anyBroker}
	for i, b := range brokers {
		id := int64(i + 1)
		record.Members = append(record.Members, masters.GroupMember{ID: id, Addr: fmt.Sprint("b", id), Registered: true})
		f.known[id], record.Had[id] = b.BrokerStatus, b.hadUpTo
		record.Restarted = record.Restarted || b.hasRestarted
	}
	if len(inSync) > 0 {
		f.record.Master = 1
	}
	return f
}

func allInSync(brokers ...broker) electionFacts {
	return electionOfGroup([]int64{1, 2, 3}[:len(brokers)], brokers...)
}

func onlyMasterInSync(brokers ...broker) electionFacts {
	return electionOfGroup([]int64{1}, brokers...)
}
func newGroup(brokers ...broker) electionFacts { return electionOfGroup(nil, brokers...) }

func (f electionFacts) queriedBy(id int64) electionFacts {
	f.request = electionRequest{id: id}
	f.record.Restarted = f.record.Restarted || id == f.record.Master
	return f
}
func (f electionFacts) naming(id int64) electionFacts {
	f.request = electionRequest{id: id, designated: true}
	return f
}
func (f electionFacts) uncleanly() electionFacts { f.unclean = true; return f }
func (f electionFacts) deposed() electionFacts   { f.record.Master = 0; return f }
func (f electionFacts) inherited() electionFacts { f.record.Inherited = true; return f }
func (f electionFacts) movingTo(id int64) electionFacts {
	f.record.Switchover = masters.Switchover{To: id, Epoch: testEpoch + 1}
	return f
}

func (f electionFacts) routing(addr string, epoch int64) electionFacts {
	f.routed = &fsm.RegisteredBroker{Addr: addr, DataVersion: protocol.DataVersion{StateVersion: epoch}}
	return f
}

// listing puts a slave into the routes.
func (f electionFacts) listing(id int64) electionFacts {
	f.listed = append(f.listed, protocol.BrokerAddr{ID: id, Addr: fmt.Sprint("b", id)})
	return f
}

// unknownTo makes a member unknown to the peers, which have just started if isPeerNew is set.
func (f electionFacts) unknownTo(isPeerNew bool, id int64) electionFacts {
	delete(f.known, id)
	f.isPeerNew = isPeerNew
	return f
}

func (f electionFacts) unregistered(id int64) electionFacts {
	f.record.Members[id-1].Registered = false
	return f
}

// after adds the vacancies of a plain group: its master's, and then those of its slaves.
func (f electionFacts) after(addrs ...string) electionFacts {
	for id, addr := range addrs {
		f.vacancies = append(f.vacancies, fsm.Vacancy{Addr: addr, ID: int64(id)})
	}
	return f
}

func TestWhoMayBeElected(t *testing.T) {
	for _, tc := range []struct {
		name  string
		facts electionFacts
		want  string // the winner, "refused", or the cause, the awaited brokers and the command of a wait
	}{
		// The master has failed.
		{"a lagging slave", allInSync(down(90).had(60), beating(60).had(60)), "2"},
		{"the longest log", allInSync(down(90), beating(70), beating(80)), "3"},
		{"equal logs", allInSync(down(90), beating(80).ranked(2), beating(80).ranked(1)), "3"},
		{"a slave that has not filed the epoch", allInSync(down(90), beating(70), beating(80).inEpoch(6)), "3"},
		{"a slave that has died too", allInSync(down(90), silent(90)), "silent b2: "},
		{"one of two slaves has died too", allInSync(down(90), silent(90).ranked(1), beating(90).ranked(2)), "3"},
		{"a silent slave has more", allInSync(down(90), silent(90), beating(80)), "silent b2: elect a 3"},
		{"a stopping slave", allInSync(down(90), beating(90).stopping()), "in-sync-down b1 b2: "},
		{"a slave that is out of sync", onlyMasterInSync(down(90), beating(90)), "in-sync-down b1: clean a 1"},
		{"the same, unclean", onlyMasterInSync(down(90), beating(90)).uncleanly(), "2"},
		{"unclean prefers an in-sync slave", electionOfGroup([]int64{1, 2}, down(90), beating(80), beating(85)).uncleanly(), "2"},
		{"an unheard broker outside the set", electionOfGroup([]int64{1, 2}, down(90), beating(90), unheard()), "2"},
		{"an unheard slave", allInSync(down(90), beating(90), unheard()), "silent b3: elect a 2"},
		{"a slave that has lost messages", allInSync(down(90).had(90), beating(50).had(90)).queriedBy(2), "shorter-log b1: elect a 2"},
		{"the same, between two requests", allInSync(down(90).had(90), silent(50).had(90)), "shorter-log b1: elect a 2"},
		{"the same, unclean", allInSync(down(90).had(90), beating(50).had(90)).uncleanly(), "2"},
		{"the same, beside an intact slave", allInSync(down(90).had(90), beating(50).had(90), beating(90).had(90)), "3"},
		{"the advice deletes only who is awaited", onlyMasterInSync(down(0).had(90), down(0).had(80), beating(0)), "in-sync-down b1: clean a 1"},

		// The master is starting.
		{"a group of one", allInSync(silent(0)).queriedBy(1), "1"},
		{"an intact master", allInSync(beating(90).had(90), beating(90).had(90).ranked(-1)).queriedBy(1), "1"},
		{"a master that has just stopped", allInSync(beating(90).stopping(), down(90)).queriedBy(1), "1"},
		{"a master without a heartbeat", allInSync(silent(0), beating(90)).queriedBy(1), "silent b1: elect a 2"},
		{"it lost what the slave never had", allInSync(beating(70).had(60), down(60).had(60)).queriedBy(1), "1"},
		{"it lost what a running slave has", allInSync(beating(50).had(90), beating(90).had(90)).queriedBy(1), "2"},
		{"it lost what a silent slave has", allInSync(beating(50), silent(90)).queriedBy(1), "silent b2: elect a 1"},
		{"it lost what a dead slave has", allInSync(beating(50).had(90), down(90).had(90)).queriedBy(1), "shorter-log b2: elect a 1"},
		{"the same, unclean", allInSync(beating(50).had(90), down(90).had(90)).queriedBy(1).uncleanly(), "1"},
		{"the same, after the peers have restarted", allInSync(beating(50).had(90), broker{}.had(90)).queriedBy(1), "shorter-log b2: elect a 1"},
		{"the same, after controller clean", allInSync(beating(50).had(90)).queriedBy(1), "1"},
		{"it lost what an unheard slave had", allInSync(beating(50).had(90), unheard().had(90)).queriedBy(1), "silent b2: elect a 1"},
		{"the same, out of sync", onlyMasterInSync(beating(50).had(90), unheard().had(90)).queriedBy(1), "silent b2: elect a 1"},
		{"the same, unclean", allInSync(beating(50).had(90), unheard().had(90)).queriedBy(1).uncleanly(), "silent b2: elect a 1"},
		{"an unheard slave had no more", allInSync(beating(90).had(90), unheard().had(90)).queriedBy(1), "silent b2: elect a 1"},
		{"it is unheard beside a former slave", onlyMasterInSync(unheard().had(90), beating(90).had(90)).queriedBy(2), "silent b1: elect a 2"},
		{"the same, unclean", onlyMasterInSync(unheard().had(90), beating(90).had(90)).queriedBy(2).uncleanly(), "silent b1: elect a 2"},
		{"it is unheard beside an in-sync slave", allInSync(unheard().had(90), beating(90).had(90)).queriedBy(2), "silent b1: elect a 2"},
		{"its slave is unheard beside a former one", electionOfGroup([]int64{1, 2}, beating(0).had(90), unheard().had(90), beating(90).had(90)).queriedBy(1), "silent b2: elect a 3"},
		{"an emptied slave is not unheard", allInSync(beating(50).had(90), silent(0).had(90).inEpoch(-1)).queriedBy(1), "1"},
		{"both lost messages", allInSync(beating(50).had(90), beating(70).had(90)).queriedBy(1), "2"},
		{"it lost an idle group's log", allInSync(beating(0), beating(90).inEpoch(6)).queriedBy(1), "2"},
		{"its slave stopped first", onlyMasterInSync(beating(0).had(90), down(90).had(90)).queriedBy(1), "shorter-log b2: elect a 1"},
		{"that slave is back", onlyMasterInSync(beating(0).had(90), beating(90).had(90)).queriedBy(1), "2"},
		{"the same, at its own request", onlyMasterInSync(silent(0).had(90), beating(90).had(90)).queriedBy(2), "2"},
		{"that slave has less", onlyMasterInSync(beating(95).had(90), down(90).had(90)).queriedBy(1), "1"},
		{"its heartbeat is late", onlyMasterInSync(silent(90).had(90), down(90).had(90)).queriedBy(1), "silent b1: "},
		{"a stranger has more", onlyMasterInSync(beating(90).ran(), beating(500).inEpoch(40)).queriedBy(1), "1"},
		{"or the volumes were set back", onlyMasterInSync(beating(90), beating(95).inEpoch(8)).queriedBy(1), "later-epoch b2: elect a 2"},
		{"the same, unclean", onlyMasterInSync(beating(90), beating(95).inEpoch(8)).queriedBy(1).uncleanly(), "2"},
		{"the later epoch restarts", onlyMasterInSync(beating(90), down(95).inEpoch(8)).queriedBy(1), "later-epoch b2: clean a 2"},
		{"the waiting master stops", electionOfGroup([]int64{1, 2}, down(90).restarted(), beating(90), beating(95).inEpoch(8)), "later-epoch b3: elect a 3"},
		{"a failover beside a stranger", electionOfGroup([]int64{1, 2}, down(90), beating(90), beating(95).inEpoch(8)), "2"},
		{"an in-sync slave is further ahead", electionOfGroup([]int64{1, 2}, down(9).restarted(), beating(90).inEpoch(8), beating(20).inEpoch(8)), "2"},
		{"an emptied successor", onlyMasterInSync(beating(0).had(90), down(90).had(90).inEpoch(6)).queriedBy(1), "shorter-log b2: elect a 1"},
		{"its predecessor is back", onlyMasterInSync(beating(0).had(90), beating(95).had(90).inEpoch(6)).queriedBy(1), "2"},
		{"the same, with a last second", onlyMasterInSync(beating(0).had(95), beating(95).had(90).inEpoch(6)).queriedBy(1), "2"},
		{"the successor had more alone", onlyMasterInSync(beating(0).had(99), beating(95).had(90).inEpoch(6)).queriedBy(1), "shorter-log b1: elect a 2"},
		{"its slave is stale", onlyMasterInSync(beating(0).had(900), beating(90).had(90)).queriedBy(1), "shorter-log b1: elect a 2"},
		{"both are restored from copies", onlyMasterInSync(beating(40).had(900), beating(60).had(90).inEpoch(6)).queriedBy(1), "shorter-log b1: elect a 2"},
		{"a former master's tail", onlyMasterInSync(beating(0).had(90), beating(99).had(50).inEpoch(6), beating(90).had(90)).queriedBy(1), "3"},
		{"a stopped member of two emptied ones", electionOfGroup([]int64{1, 2}, beating(0).had(90), beating(0).had(90), down(50).had(50)).queriedBy(1), "shorter-log b3: elect a 1"},
		{"a learner has lost least in a power cut", electionOfGroup([]int64{1, 2}, beating(70).had(90), beating(70).had(90), beating(80).had(85)).queriedBy(1), "3"},
		{"a former master has lost less than its successor", onlyMasterInSync(beating(70).had(90), beating(80).had(90).inEpoch(6)).queriedBy(1), "2"},
		{"a slave has joined since the record", allInSync(beating(70).had(90), beating(80).had(0)).queriedBy(1), "2"},
		{"a stale slave that has lost a message", onlyMasterInSync(beating(0).had(900), beating(80).had(90)).queriedBy(1), "shorter-log b1: elect a 2"},
		{"a long-dead member", onlyMasterInSync(beating(85).had(90), down(50).had(50)).queriedBy(1), "1"},
		{"a stale slave is copying", onlyMasterInSync(beating(0).had(900), beating(90).had(90)).listing(2).queriedBy(1), "2"},
		{"a waiting one has as much", onlyMasterInSync(beating(0).had(900), beating(90).had(90), silent(90).had(90)).listing(2).queriedBy(1), "shorter-log b1: elect a 2"},
		{"it has no master to copy", newGroup(beating(0).had(900), beating(90).had(90)).listing(2).inherited(), "shorter-log b1: elect a 2"},
		{"it is only still routed", onlyMasterInSync(beating(0).had(900), beating(90).had(90).waiting()).listing(2).queriedBy(1), "shorter-log b1: elect a 2"},
		{"the same, at its first request", onlyMasterInSync(beating(0).had(900), beating(90).had(90)).listing(2).queriedBy(2), "shorter-log b1: elect a 2"},
		{"a former master has a tail beside an intact one", onlyMasterInSync(beating(90).had(90), beating(99).had(50).inEpoch(6)).queriedBy(1), "1"},
		{"a slave outside the set has as much", onlyMasterInSync(silent(90).had(90).restarted(), beating(90).had(90).inEpoch(8)).uncleanly(), "silent b1: "},
		{"a slave is beyond its recorded end", onlyMasterInSync(beating(0).had(90), beating(95).had(50)).queriedBy(1), "2"},
		{"an in-sync slave has not filed the epoch", allInSync(down(90).had(90), beating(95).had(50).inEpoch(6)), "2"},
		{"a tail is not what a later slave has", onlyMasterInSync(beating(0).had(90), beating(99).had(50).inEpoch(6), down(90).had(90)).queriedBy(1), "shorter-log b3: clean a 3"},
		{"the master is deleted", electionOfGroup([]int64{1}, beating(0).had(90), beating(90).had(90)).deposed(), "shorter-log b1: elect a 1"},
		{"equal in everything", allInSync(down(90), beating(80), beating(80)), "2"},

		// The peers have just started, and a waiting broker repeats its request only every 5 s.
		{"an unknown slave may be waiting", allInSync(beating(50), down(0)).unknownTo(true, 2).queriedBy(1), "silent b2: elect a 1"},
		{"not for long", allInSync(beating(50), down(0)).unknownTo(false, 2).queriedBy(1), "1"},
		{"not if it is known to be down", allInSync(beating(50), broker{}).unknownTo(true, 0).queriedBy(1), "1"},
		{"not if it has never registered", allInSync(beating(50), down(0)).unknownTo(true, 2).unregistered(2).queriedBy(1), "1"},
		{"an unknown broker of a new group", newGroup(beating(50), down(0)).unknownTo(true, 2).queriedBy(1), "silent b2: elect a 1"},
		{"a failover does not wait for it", allInSync(down(90), beating(90), down(0)).unknownTo(true, 3), "2"},

		// An admin names a broker.
		{"a named stale slave beside a master that serves", onlyMasterInSync(beating(900).had(900), beating(90).had(90)).naming(2), "refused"},
		{"a named stranger", onlyMasterInSync(beating(90).had(90).restarted(), beating(500)).naming(2), "refused"},
		{"a named shorter log of a new group", newGroup(beating(20), beating(10)).naming(2), "refused"},
		{"a named converted log beside an unheard one", newGroup(unheard(), beating(10).inEpoch(-1)).naming(2), "2"},
		{"a named slave", allInSync(beating(90), silent(80)).naming(2), "2"},
		{"a named broker that has lost messages", allInSync(beating(50).had(90), down(90).had(90)).naming(1), "1"},
		{"a named broker with a later epoch", onlyMasterInSync(beating(90).restarted(), beating(95).inEpoch(8)).naming(2), "2"},
		{"the same beside a master that serves", onlyMasterInSync(beating(90), beating(95).inEpoch(8)).naming(2), "refused"},
		{"a named stale slave", onlyMasterInSync(beating(0).had(900).restarted(), beating(90).had(90)).naming(2), "2"},
		{"a named dead broker", allInSync(beating(90), down(90)).naming(2), "refused"},
		{"a named broker that is out of sync", onlyMasterInSync(beating(90), beating(90)).naming(2), "refused"},
		{"the same, unclean", onlyMasterInSync(beating(90), beating(10)).naming(2).uncleanly(), "2"},

		// The old master of a move hangs, or has died.
		{"the target of a move", allInSync(silent(90), beating(70), beating(80)).movingTo(2), "2"},
		{"the target hangs", allInSync(beating(80), silent(90), beating(90)).movingTo(2), "1"},
		{"both hang", allInSync(silent(90), silent(90), beating(80)).movingTo(2), "3"},
		{"all hang", allInSync(silent(90), silent(90)).movingTo(2), "in-sync-down b1 b2: "},
		{"an unclean target", onlyMasterInSync(beating(90), beating(10)).movingTo(2).uncleanly(), "2"},
		{"an unclean target that is behind", onlyMasterInSync(beating(90).had(90), beating(10).had(10)).movingTo(2).uncleanly(), "2"},
		{"an unclean target that hangs", onlyMasterInSync(down(90), silent(10), beating(5)).movingTo(2).uncleanly(), "3"},
		{"the target has lost what the master has", allInSync(beating(90).had(90), beating(5).had(90)).movingTo(2), "1"},
		{"the master has lost what a third has", allInSync(beating(5).had(90), down(90).had(90), beating(90).had(90)).movingTo(2), "3"},
		{"a move admits no outsider", electionOfGroup([]int64{1, 2}, beating(5).had(90), beating(5).had(90), beating(90).had(90)).movingTo(2), "shorter-log b1: elect a 1"},
		{"the target has lost messages", allInSync(down(90).had(90), beating(5).had(90)).movingTo(2), "shorter-log b1: elect a 2"},

		// Nobody is in sync yet.
		{"the first to ask", newGroup(beating(0), silent(0)).queriedBy(2), "2"},
		{"an unheard broker beside a converted log", newGroup(beating(20).inEpoch(-1), unheard()).queriedBy(2), "silent b2: elect a 1"},
		{"a request for no broker", newGroup(beating(0)), "not-requested b1: elect a 1"},
		{"the same with a converted log", newGroup(beating(10).inEpoch(-1)), "not-requested b1: elect a 1"},
		{"another broker has more", newGroup(beating(10), beating(20)).queriedBy(1), "not-requested b2: elect a 2"},
		{"a slave whose master is down", newGroup(beating(10)).after("old", "b1").queriedBy(1), "conversion old: elect a 1"},
		{"the same, at a new address", newGroup(beating(10)).after("old", "other").queriedBy(1), "conversion old: elect a 1"},
		{"both have new addresses", newGroup(beating(10), beating(20)).after("old", "other").queriedBy(2), "2"},
		{"only the master has left, and moved", newGroup(beating(10)).after("old").queriedBy(1), "1"},
		{"the master is back first", newGroup(beating(10)).after("b1", "other").queriedBy(1), "1"},
		{"an empty store under a retired name", newGroup(beating(0)).after("old", "b1").queriedBy(1), "1"},
		{"an early slave that is named", newGroup(beating(10)).after("old", "b1").naming(1), "1"},
		{"its master is back with less", newGroup(beating(10), beating(5)).after("b2", "b1").queriedBy(1), "1"},
		{"its master is back without controller mode", newGroup(beating(10)).queriedBy(1).routing("old", 0), "outside-master old: "},
		{"the same, and the slave is named", newGroup(beating(10)).naming(1).routing("old", 0), "outside-master old: "},
		{"a converted master is still routed", newGroup(beating(10)).queriedBy(1).routing("b1", 0), "1"},
		{"an inherited group", newGroup(beating(90), beating(20).inEpoch(8)).inherited(), "2"},
		{"the longest log has lost what only it had", newGroup(beating(50).had(90), beating(10).had(10)).inherited(), "1"},
		{"two former slaves", newGroup(beating(95).had(90).inEpoch(6), beating(99).had(90).inEpoch(6)).inherited(), "2"},
		{"a former slave and a learner", newGroup(beating(10).had(10).inEpoch(5), beating(99).inEpoch(6)).inherited(), "2"},
		{"a former slave that has overtaken another", newGroup(beating(500).had(10).inEpoch(6), beating(100).had(100).inEpoch(6)).inherited(), "1"},
		{"the same, in a later epoch", newGroup(beating(500).had(10).inEpoch(6), beating(100).had(100).inEpoch(5)).inherited(), "1"},
		{"the same, beside a stopped one", newGroup(beating(500).had(10).inEpoch(6), beating(100).had(100).inEpoch(6), down(50).had(50).inEpoch(6)).inherited(), "1"},
		{"a slave that has caught up, beside a stale stopped one", newGroup(beating(500).had(500).inEpoch(6), down(20).had(20).inEpoch(6)).inherited(), "1"},
		{"an overtaking slave, unclean", onlyMasterInSync(down(900).had(900), beating(500).had(10).inEpoch(6), beating(100).had(100).inEpoch(6)).uncleanly(), "2"},
		{"a longer log from an earlier epoch", newGroup(beating(500).had(10).inEpoch(5), beating(100).had(100).inEpoch(6)).inherited(), "2"},
		{"an emptied log with the last epoch", newGroup(beating(0).had(90), beating(90).had(90).inEpoch(6)).inherited(), "2"},
		{"its lost master is still routed", newGroup(beating(10)).inherited().routing("old", 7), "1"},
		{"a new group has another controller's master", newGroup(beating(10)).queriedBy(1).routing("old", 7), "outside-master old: "},
		{"a plain master beside in-sync brokers", allInSync(down(90), beating(90)).routing("old", 0), "2"},
		{"it has a plain master", newGroup(beating(10)).inherited().routing("old", 0), "outside-master old: "},
	} {
		t.Run(tc.name, func(t *testing.T) {
			before := maps.Clone(tc.facts.known)
			if got := describeElection(decideElection(tc.facts)); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
			if !reflect.DeepEqual(before, tc.facts.known) {
				t.Error("the decision has changed its facts")
			}
		})
	}
}

func TestUnknownIDIsNotCalledDead(t *testing.T) {
	if _, err := decideElection(allInSync(beating(90)).naming(5)); err == nil || !strings.Contains(err.Error(), "no such id") {
		t.Errorf("got %v", err)
	}
}

func describeElection(winner int64, err error) string {
	var w *ElectionWait
	switch {
	case err == nil:
		return fmt.Sprint(winner)
	case !errors.As(err, new(*masters.Refusal)):
		return "brokers would not ask again after: " + err.Error()
	case !errors.As(err, &w):
		return "refused"
	}
	command := w.Args
	if verb, ok := strings.CutPrefix(w.Command, "namesrv controller "); ok {
		command = append([]string{verb}, command...)
	}
	return fmt.Sprintf("%s %s: %s", w.Cause, strings.Join(w.Awaited, " "), strings.Join(command, " "))
}
