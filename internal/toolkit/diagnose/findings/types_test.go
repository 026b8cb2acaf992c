package findings

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

// typed returns the topic t with one type for each of the groups a and b.
func typed(types ...protocol.MessageType) Topic {
	t := topic("t", []string{"a", "b"}[:len(types)]...)
	for i, typ := range types {
		t.Queues[i].Traits.Type = typ
	}
	return t
}

func snapshotOf(topics ...Topic) Input {
	return Input{Peers: peers("n1"), Groups: []Group{group("a", "239.0.0.1:1"), group("b", "239.0.0.2:1")},
		Topics: slices.Values(topics), LookUp: func(string) Topic { return topics[0] }}
}

// checkFix checks a part of the only finding's fix, and how many commands run if it is pasted. "" means no finding.
func checkFix(t *testing.T, found []api.Finding, want string, commands int) {
	t.Helper()
	if want == "" && len(found) == 0 {
		return
	}
	if want == "" || len(found) != 1 {
		t.Fatalf("found %+v, want %q", found, want)
	}
	fix := "\n" + found[0].Fix
	if !strings.Contains(fix, want) || strings.Count(fix, "\n")-strings.Count(fix, "\n#") != commands {
		t.Errorf("want %q and %d commands:%s", want, commands, fix)
	}
}

func TestExtendKeepsTraits(t *testing.T) {
	for _, tt := range []struct {
		name     string
		change   func(t *Topic, target *Queue)
		want     string
		commands int
	}{
		{"FIFO", func(*Topic, *Queue) {}, "namesrv broker add --like a --topic t b", 1},
		{"4.9", func(t *Topic, _ *Queue) { *t = typed(protocol.TypeNone) }, "--topic t b", 1},
		{"4.9 target", func(_ *Topic, q *Queue) { q.Traits.Type = protocol.TypeNone }, "supports the topic's message type", 0},
		{"unknown type", func(t *Topic, _ *Queue) { *t = typed(protocol.TypeUnknown) }, "--topic t b", 1},
		{"ordered", func(t *Topic, _ *Queue) { t.Queues[0].Traits.Order = protocol.Ordered }, "", 0},
		{"static", func(t *Topic, _ *Queue) { t.IsStatic = true }, "", 0},
		{"LMQ", func(t *Topic, _ *Queue) { t.Name = "%LMQ%t" }, "", 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			isolated, shared := typed(protocol.TypeFIFO), topic("z", "a", "b")
			tt.change(&isolated, &shared.Queues[1])
			checkFix(t, Reported(topicsOnOneBroker(new(snapshotOf(isolated, shared)))), tt.want, tt.commands)
		})
	}
}

func TestDifferentTypes(t *testing.T) {
	for other, want := range map[protocol.MessageType]string{
		protocol.TypeNormal: "-b 239.0.0.1:1 -t t -r 8 -w 4 -a +message.type=FIFO -o false -p 6",
		protocol.TypeFIFO:   "", protocol.TypeNone: "", protocol.TypeUnknown: "",
	} {
		checkFix(t, Reported(differentTypes(new(snapshotOf(typed(other, protocol.TypeFIFO))))), want, 0)
	}
}

func TestMismatchedOrders(t *testing.T) {
	for _, tt := range []struct {
		name, value, want string
		change            func(*Input)
	}{
		{"equal", "b:4;a:4;", "", nil},
		{"a broker is down", "a:4;b:4;x:4", "", nil},
		{"too many queues", "b:8;x:2;a:4", "'b:4;x:2;a:4'", nil},
		{"not listed", "b:4", "'b:4;a:4'", nil},
		{"without the topic", "a:4;b:4;c:4", "'a:4;b:4'", func(s *Input) { s.Groups = append(s.Groups, group("c", "")) }},
		{"drained", "a:4;b:8", "", func(s *Input) { s.Groups[1].Drained = true }},
		{"not served", "a:9", "", func(s *Input) { s.ServesOrders = false }},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := snapshotOf(typed(protocol.TypeFIFO, protocol.TypeFIFO))
			s.Orders, s.ServesOrders = []Order{{"t", tt.value}}, true
			if tt.change != nil {
				tt.change(&s)
			}
			checkFix(t, Reported(mismatchedOrders(&s)), tt.want, 0)
		})
	}
}

func TestBrokerForbidsWrites(t *testing.T) {
	for _, tt := range []struct {
		name              string
		change            func(*Topic, *Queue)
		ofBroker, ofTopic string
		commands          int
	}{
		{"wiped", func(_ *Topic, q *Queue) { q.ClosedBy = fleet.Wiped }, "", "", 0},
		{"read-only", func(_ *Topic, q *Queue) { q.Perm = 4 }, "-k brokerPermission -v 6", "-o false -p 6", 1},
		{"ordered", func(_ *Topic, q *Queue) { q.Perm, q.Traits.Order = 4, protocol.Ordered }, "-o true", "rewrites", 0},
		{"no queues", func(_ *Topic, q *Queue) { q.Read, q.Write = 16, 0 }, "", "-r 16 -w 16", 1},
		{"retry", func(t *Topic, q *Queue) { t.Name, q.Read, q.Write = "%RETRY%g", 0, 0 }, "", "-r 1 -w 1", 1},
		{"static", func(t *Topic, q *Queue) { t.IsStatic, q.Write = true, 0 }, "", "remappingStaticTopic", 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			one := topic("t", "a")
			q := &one.Queues[0]
			q.ClosedBy = fleet.Forbidden
			if tt.change(&one, q); q.Write == 0 {
				q.ClosedBy = fleet.NoQueues
			}
			s := snapshotOf(one)
			checkFix(t, Reported(readOnlyTopics(&s)), tt.ofBroker, 0)
			checkFix(t, s.OfTopic(nil, one.Name, nil), tt.ofTopic, tt.commands)
		})
	}
}

func TestSlaveThatLostItsStore(t *testing.T) {
	inSync := []fleet.Member{{Addr: "h:1", ControllerID: 1, IsInSync: true}}
	s := Input{Groups: []Group{{Name: "a", State: fleet.Masterless, Members: inSync}}}
	checkFix(t, Reported(groupsWithoutMaster(&s)), "namesrv controller show a", 0) // the controller gives no advice
	s.Waits = []ElectionWait{{Group: "a", IsInSyncDown: true, Command: "namesrv controller clean a 1"}}
	checkFix(t, Reported(groupsWithoutMaster(&s)), "namesrv controller clean a 1", 0)
}

func BenchmarkSurvey(b *testing.B) {
	groups := strings.Split("abcdefghij", "")
	lists := [][]Queue{topic("", groups...).Queues, topic("", groups...).Queues}
	topics := make([]Topic, 300_000)
	for i := range topics {
		topics[i] = Topic{Name: strconv.Itoa(i), Queues: lists[min(i%5, 1)]}
	}
	for b.Loop() {
		new(snapshotOf(topics...)).survey()
	}
}

func TestTopicUpdateKeepsTraits(t *testing.T) {
	for want, q := range map[string]Queue{
		"unknown message type":          {Traits: protocol.TopicTraits{Type: protocol.TypeUnknown, Order: protocol.Unordered}},
		"-o ORDER":                      {Traits: protocol.TopicTraits{Type: protocol.TypeFIFO, Order: protocol.OrderUnknown}},
		"-w 0 -o false -u true -s true": {Traits: protocol.TopicTraits{Type: protocol.TypeNone, Order: protocol.Unordered}, SysFlag: 3},
	} {
		if step := (topicUpdate{Topic: "t", Queue: q}).step(); !strings.Contains(step, want) {
			t.Errorf("want %q in:\n%s", want, step)
		}
	}
}
