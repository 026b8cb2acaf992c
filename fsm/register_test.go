package fsm

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"strconv"

	"pgregory.net/rapid"

	"namesrv/remoting/protocol"
)

func TestRegisterFirstIncrementIsRefused(t *testing.T) {
	for _, tc := range []struct {
		name    string
		topics  []string
		refused bool
	}{
		{"no topic", nil, false},
		{"one topic", []string{"t1"}, true},
		{"two topics", []string{"t1", "t2"}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorld(t)
			before := w.state()
			r := w.register(reg("x", 0, "A", topics(tc.topics...)))
			if got := r.Code == protocol.SystemError; got != tc.refused {
				t.Fatalf("refused: %v, want %v", got, tc.refused)
			}
			if tc.refused && (r.Remark != "register broker failed" || r.Changed || w.state() != before) {
				t.Errorf("a refusal left a trace: %+v", r)
			}
			w.register(reg("x", 0, "A"))
			if w.perm("t1", "x") != 6 || w.perm("t2", "x") != 6 {
				t.Error("topics of the full table are missing")
			}
			if r := w.register(reg("x", 0, "A", topics("t3"), version(0, 1, 2))); r.Code != protocol.Success {
				t.Errorf("increment of a known broker: %+v", r)
			}
		})
	}
}

func TestRegisterNeedsNames(t *testing.T) {
	for name, change := range map[string]func(*Registration){
		"broker":  func(r *Registration) { r.Broker = "" },
		"address": func(r *Registration) { r.Addr = "" },
		"cluster": func(r *Registration) { r.Cluster = "" },
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			before := w.state()
			if r := w.register(reg("x", 0, "A", change)); r.Code != protocol.SystemError || w.state() != before {
				t.Errorf("%+v", r)
			}
		})
	}
}

func TestRegisterConflict(t *testing.T) {
	setUp := func(t *testing.T) *world {
		w := newWorld(t)
		w.register(reg("x", 0, "A", version(5, 1, 1)))
		return w
	}
	t.Run("lower state is turned away without a trace", func(t *testing.T) {
		w := setUp(t)
		before := w.state()
		r := w.register(reg("x", 0, "B", version(4, 9, 9), topics("n1", "n2"), func(r *Registration) { r.Zone = "z" }))
		if r.Code != protocol.Success || !r.Conflict || r.Changed || w.state() != before {
			t.Errorf("%+v", r)
		}
	})
	t.Run("conflict comes before the single-topic guard", func(t *testing.T) {
		w := setUp(t)
		if r := w.register(reg("x", 0, "B", version(4, 9, 9), topics("t1"))); r.Code != protocol.Success || !r.Conflict {
			t.Errorf("%+v", r)
		}
	})
	t.Run("the refused address loses its live entry and its listing", func(t *testing.T) {
		w := setUp(t)
		w.register(reg("x", 1, "B", version(5, 1, 1)))
		r := w.register(reg("x", 0, "B", version(4, 1, 1)))
		if !r.Conflict || !r.Changed || w.registrationOf(reg("x", 0, "B")) != nil || w.members("x") != "0=A" {
			t.Errorf("%+v, members %s", r, w.members("x"))
		}
	})
	for _, state := range []int64{5, 6} {
		t.Run("equal or higher state takes over", func(t *testing.T) {
			w := setUp(t)
			r := w.register(reg("x", 0, "B", version(state, 1, 1)))
			if r.Conflict || w.members("x") != "0=B" || w.registrationOf(reg("x", 0, "A")) != nil {
				t.Errorf("%+v, members %s", r, w.members("x"))
			}
		})
	}
}

// TestRegisterNewAddressUnderOldID covers a broker that restarts with a new address and the same broker id. The
// expiration of the old address must not remove the new one.
func TestRegisterNewAddressUnderOldID(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))
	old := w.removal(reg("x", 0, "A"))
	w.register(reg("x", 0, "B"))
	before := w.state()
	r := w.apply(RemoveBrokers([]Removal{old}))
	if r.Count != 0 || r.Changed || w.state() != before || w.members("x") != "0=B" || w.perm("t1", "x") != 6 {
		t.Errorf("%+v, members %s", r, w.members("x"))
	}
}

func TestRegisterRoleSwitch(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A", version(1, 1, 1)))
	w.register(reg("x", 1, "B", version(1, 1, 1)))
	w.register(reg("x", 0, "B", version(2, 1, 1)))
	if got := w.members("x"); got != "0=B" {
		t.Fatalf("members %s", got)
	}
	w.register(reg("x", 1, "A", version(2, 1, 1)))
	if got := w.members("x"); got != "0=B 1=A" {
		t.Errorf("members %s", got)
	}
}

// TestRegisterPrimeSlave checks which brokers of a group can add topics to the topic table with a registration, and
// whether clients may write to these topics.
func TestRegisterPrimeSlave(t *testing.T) {
	for _, tc := range []struct {
		name   string
		acting ActingMaster
		with   []int64 // broker ids that register; the last one has the topic "new"
		perm   int32   // expected permission of the topics "t1" and "new"; -1 if the topic "new" does not exist
	}{
		{"old slave supplies nothing", ActingAbsent, []int64{1}, -1},
		{"lone slave supplies topics", ActingFalse, []int64{1}, 6},
		{"lone slave of an acting group takes no messages", ActingTrue, []int64{1}, 4},
		{"second slave supplies nothing", ActingTrue, []int64{1, 2}, -1},
		{"slave beside its master supplies nothing", ActingTrue, []int64{0, 1}, -1},
		{"candidate beside a master keeps the write bit", ActingTrue, []int64{0, -1}, 6},
		{"candidate alone in an acting group", ActingTrue, []int64{-1}, 4},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorld(t)
			for i, id := range tc.with {
				r := reg("x", id, string(rune('A'+i)), acting(tc.acting))
				if i == len(tc.with)-1 {
					topics("t1", "new")(r)
				}
				w.register(r)
			}
			if got := w.perm("new", "x"); got != tc.perm {
				t.Errorf("perm %d, want %d", got, tc.perm)
			}
		})
	}
}

func TestActingMasterLosesAndRegainsWriteBit(t *testing.T) {
	w := newWorld(t)
	master := reg("x", 0, "A", acting(ActingTrue))
	w.register(master)
	w.register(reg("x", 1, "B", acting(ActingTrue)))
	w.remove(master)
	if got := w.perm("t1", "x"); got != 4 {
		t.Errorf("perm %d without a master, want 4", got)
	}
	w.register(master)
	if got := w.perm("t1", "x"); got != 6 {
		t.Errorf("perm %d with the master back, want 6", got)
	}
}

// TestRegisterRenamedCluster covers brokers whose cluster gets another name. The expiration of an address in the old
// cluster must not remove it from the new one.
func TestRegisterRenamedCluster(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A", cluster("c1")))
	w.register(reg("x", 1, "B", cluster("c1")))
	w.register(reg("x", 0, "A", cluster("c2")))
	s := w.state()
	if s.Registered("c1", "x", "A") != nil || s.Registered("c2", "x", "A") == nil || s.Registered("c1", "x", "B") == nil {
		t.Fatal("wrong live entries")
	}
	want := []protocol.Cluster{{Name: "c2", Brokers: []string{"x"}}}
	if diff := cmp.Diff(want, s.Clusters()); diff != "" {
		t.Error(diff)
	}
	w.remove(reg("x", 1, "B", cluster("c1")))
	if got := w.members("x"); got != "0=A" {
		t.Errorf("members %s after the member under the old name expired", got)
	}
}

func TestRegisterOneBrokerNameInTwoClusters(t *testing.T) {
	w := newWorld(t)
	for range 3 {
		w.register(reg("x", 0, "A", cluster("c1")))
		w.register(reg("x", 0, "B", cluster("c2")))
	}
	if got := w.members("x"); got != "0=B" || w.state().BrokerGroup("x").Cluster != "c2" {
		t.Errorf("members %s", got)
	}
	if n := w.state().Counts().Addresses; n != 1 {
		t.Errorf("%d live entries", n)
	}
}

// TestTwoBrokersWithOneAddress checks that brokers on different hosts that all call themselves 127.0.0.1 keep their topics
// (apache/rocketmq#8607).
func TestTwoBrokersWithOneAddress(t *testing.T) {
	w := newWorld(t)
	for range 2 {
		w.register(reg("x", 0, "127.0.0.1:10911"))
		w.register(reg("y", 0, "127.0.0.1:10911", topics("t1", "u")))
	}
	if w.members("x") != "0=127.0.0.1:10911" || w.perm("t2", "x") != 6 {
		t.Error("the first broker is gone")
	}
	if w.members("y") != "0=127.0.0.1:10911" || w.perm("u", "y") != 6 {
		t.Error("the second broker is gone")
	}
	w.remove(reg("x", 0, "127.0.0.1:10911"))
	if w.members("x") != "" || w.perm("t1", "x") != -1 || w.members("y") == "" || w.perm("t1", "y") != 6 {
		t.Error("the removal of one broker affected the other")
	}
}

func TestRegisterZoneAndActingFollowEach(t *testing.T) {
	w := newWorld(t)
	zone := func(r *Registration) { r.Zone = "z1" }
	w.register(reg("x", 0, "A", zone, acting(ActingTrue)))
	if g := w.state().BrokerGroup("x"); g.Zone != "z1" || !g.Acting {
		t.Fatalf("%+v", g)
	}
	w.register(reg("x", 1, "B"))
	if g := w.state().BrokerGroup("x"); g.Zone != "" || g.Acting {
		t.Errorf("a slave's registration did not overwrite: %+v", g)
	}
}

func TestRegisterFilters(t *testing.T) {
	w := newWorld(t)
	read := func() []string { return w.registrationOf(reg("x", 0, "A")).Filters }
	w.register(reg("x", 0, "A", filters("f1", "f2")))
	first := w.state().FiltersRevision()
	w.register(reg("x", 0, "A", filters("f1", "f2")))
	w.register(reg("x", 0, "A", func(r *Registration) { r.HasFilters = false }))
	if diff := cmp.Diff([]string{"f1", "f2"}, read()); diff != "" || w.state().FiltersRevision() != first {
		t.Errorf("absent filters did not leave them: %s", diff)
	}
	w.register(reg("x", 0, "A", filters()))
	if len(read()) != 0 || w.state().FiltersRevision() == first {
		t.Error("empty filters did not remove them")
	}
}

func TestRegisteredIsTheIndexOfTheNewestEntry(t *testing.T) {
	w := newWorld(t)
	for _, step := range []struct {
		name    string
		reg     *Registration
		changed bool
	}{
		{"new broker", reg("x", 0, "A"), true},
		{"unchanged registration", reg("x", 0, "A"), false},
		{"changed registration", reg("x", 0, "A", version(0, 2, 2)), true},
		{"new id", reg("x", 1, "A", version(0, 2, 2)), true},
	} {
		r := w.register(step.reg)
		if got := w.registrationOf(step.reg).LogIndex; got != w.index || r.Changed != step.changed {
			t.Errorf("%s: registered at %d, want %d; %+v", step.name, got, w.index, r)
		}
	}
}

func TestRegisterDryRunChangesNothing(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))
	before, snapshot := w.state(), w.snapshot()
	if _, out := before.Register(reg("x", 0, "A", perms(4), version(0, 2, 2)), 99); !out.Changed {
		t.Error("not changed")
	}
	next, out := before.Register(reg("x", 0, "A"), 99)
	if out.Changed || next.TopicsRevision() != before.TopicsRevision() || next.GroupsRevision() != before.GroupsRevision() {
		t.Errorf("an equal registration changes tables: %+v", out)
	}
	if diff := cmp.Diff(snapshot, snapshotOf(t, before, w.index)); diff != "" {
		t.Error("the state it was asked of changed")
	}
}

func TestCacheKey(t *testing.T) {
	r := reg("x", 0, "A")
	for _, tc := range []struct {
		name    string
		command Proposal
		same    bool
	}{
		{"kv", PutKV("n", "k", "v"), true},
		{"other broker", RegisterBroker(reg("y", 0, "B", topics("t1", "t9"))), true},
		{"topic deleted", DeleteTopic("t1", ""), false},
		{"topic deleted in the cluster", DeleteTopic("t1", "c"), false},
		{"topic registered", RegisterTopic("t9", []protocol.QueueData{{BrokerName: "x", Perm: 6}}), false},
		{"renewed", RegisterBroker(r), true},
		{"new data version", RegisterBroker(reg("x", 0, "A", version(0, 2, 2))), false},
		{"slave", RegisterBroker(reg("x", 1, "B")), false},
		{"option", ChangeSettings(map[string]string{"supportActingMaster": "true"}), false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := newWorld(t)
			w.register(r)
			before := w.state().RegistrationCacheKey("c", "x", "A")
			w.apply(tc.command)
			if got := w.state().RegistrationCacheKey("c", "x", "A") == before; got != tc.same {
				t.Errorf("same: %v", got)
			}
		})
	}
}

// TestPreviewOfRandomRegistrations promises that a preview refuses exactly what the log would refuse, with the same remark,
// and reports every change.
func TestPreviewOfRandomRegistrations(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := New()
		limit := strconv.Itoa(rapid.IntRange(1, 60_000).Draw(t, "limit"))
		f.Apply(1, 0, mustDecode(ChangeSettings(map[string]string{"maxTableBytes": limit})))
		var past []*Registration
		for i := range uint64(rapid.IntRange(1, 60).Draw(t, "commands")) {
			before := f.State()
			st := drawStep(t, before, Level, past)
			c := mustDecode(st.command)
			result := f.Apply(i+2, 0, c)
			if st.reg != nil {
				past = append(past, st.reg)
			}
			register, ok := c.command.(registerCommand)
			if !ok {
				continue
			}
			got := before.Preview(register.r)
			if got.Refused != result.Remark || got.IsUnchanged() != (result.Remark == "" && !result.Changed && !result.Conflict) {
				t.Fatalf("preview %+v, result %+v", got, result)
			}
		}
	})
}
