package fleet

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// randomPlainFleet returns groups with different settings, some of which are drained, wiped, gone or without some topics.
func randomPlainFleet(t *testing.T, random *rand.Rand) *fsm.State {
	pick := func(values ...int32) int32 { return values[random.IntN(len(values))] }
	state := fsm.New().State()
	apply := func(command fsm.Proposal) {
		var err error
		if state, err = state.After(command); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"a", "b", "c", "d"} {
		register := func(counter int64) fsm.Proposal {
			r := &fsm.Registration{Cluster: "C", Broker: name, Addr: name + ":1", HasTable: true}
			r.ID, r.DataVersion.Counter = int64(pick(0, 0, 0, 1)), counter
			r.Acting = fsm.ActingTrue
			for _, topic := range []string{protocol.SelfTestTopic, "t1", "t2", "t3", "t4", "t5", "t6"} {
				if random.IntN(3) > 0 {
					r.Topics = append(r.Topics, protocol.TopicConfig{Name: topic,
						ReadQueueNums: pick(0, 2, 4, 4), WriteQueueNums: pick(0, 4, 4), Perm: pick(2, 4, 6, 6)})
				}
			}
			return fsm.RegisterBroker(r)
		}
		apply(register(2))
		key := fsm.Key("C", name, name+":1")
		removal := fsm.Removal{Key: key}
		if l := state.RegisteredByKey(key); l != nil {
			removal.LogIndex = l.LogIndex
		}
		apply([]fsm.Proposal{
			fsm.DoNothing(), fsm.WipeWrite(name), fsm.PutKV(fsm.DrainNamespace, name, "drained"), register(1),
			fsm.RemoveBrokers([]fsm.Removal{removal}),
		}[random.IntN(5)])
	}
	return state
}

func TestSummariesOfOrderedTopics(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 0))
		commands := []fsm.Proposal{fsm.ChangeSettings(map[string]string{"orderMessageEnable": "true"})}
		for i := range 6 {
			order := []string{"", "a:4", "a:4;b:2", "a:4;b:2"}[random.IntN(4)]
			commands = append(commands, fsm.PutKV(fsm.OrderNamespace, fmt.Sprint("t", i), order))
		}
		state, err := randomPlainFleet(t, random).After(commands...)
		if err != nil {
			t.Fatal(err)
		}
		m := Of(state)
		summarize := m.Summarizer()
		for topic := range state.Topics() {
			if got, want := summarize(topic), m.Topic(topic.Name).Summary; got != want {
				t.Fatalf("seed %d, %s: %+v, want %+v", seed, topic.Name, got, want)
			}
		}
	}
}

func TestOutlinesEqualJudge(t *testing.T) {
	seen := make(map[Reason]bool)
	for seed := range uint64(100) {
		m := Of(randomPlainFleet(t, rand.New(rand.NewPCG(seed, 0))))
		summarize, o := m.Summarizer(), m.newOutliner()
		for topic := range m.state.Topics() {
			want, failures := m.Topic(topic.Name), outline{}
			for i, p := range want.Parts {
				failures.countFailures(&want.Parts[i])
				seen[p.Send.Reason] = true
			}
			where := fmt.Sprintf("seed %d, %s", seed, topic.Name)
			if got := summarize(topic); got != want.Summary {
				t.Fatalf("%s: %+v, want %+v", where, got, want)
			}
			got := o.outline(topic)
			hasSameFailures := got.failingSends == failures.failingSends && got.failingReads == failures.failingReads
			if !hasSameFailures || !slices.Equal(got.targets, want.Targets) {
				t.Fatalf("%s: %+v, want %+v", where, got, want)
			}
		}
	}
	for _, reason := range []Reason{Drained, Wiped, Restricted, NoMaster, Absent, Lost} {
		if !seen[reason] {
			t.Errorf("no fleet has reason %d", reason)
		}
	}
}
