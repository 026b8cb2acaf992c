package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// TestFullTables checks that a command changes nothing if the tables would then take more than maxTableBytes. A peer
// that has applied the whole log and a peer that started from a snapshot must refuse the same commands.
func TestFullTables(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := New(), New()
		first := rapid.Int64Range(1, 15_000).Draw(t, "limit")
		applyBoth(t, a, b, 0, EncodeSetOptions(map[string]string{"maxTableBytes": strconv.FormatInt(first, 10)}))
		for index := range uint64(rapid.IntRange(1, 40).Draw(t, "commands")) {
			before := a.State()
			st := drawStep(t, before, nil)
			result := applyBoth(t, a, b, index+1, st.command)
			now := a.State()
			limit := before.Options().MaxTableBytes // a Restore command can change the limit
			if now.Bytes() > max(limit, before.Bytes()) && before.initialized == now.initialized {
				t.Fatalf("%d bytes, %d before, limit %d", now.Bytes(), before.Bytes(), limit)
			}
			if strings.Contains(result.Remark, "maxTableBytes") && digest(t, before) != digest(t, now) {
				t.Fatal("a refused command changed something")
			}
			b = restored(t, b.State(), index)
		}
	})
}

func digest(t *rapid.T, s *State) string {
	sum, err := s.Digest()
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

func TestFullServerCanBeUsed(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))
	w.apply(EncodePutKV("n", "k", strings.Repeat("v", 1000)))
	w.set("maxTableBytes", "1")
	steps := []struct {
		name    string
		command []byte
		refused bool
	}{
		{"a new broker", EncodeRegister(reg("y", 0, "B")), true},
		{"one more topic", EncodeRegister(reg("x", 0, "A", topics("t1", "t2", "t3"), version(0, 2, 2))), true},
		{"a new key", EncodePutKV("n", "k2", ""), true},
		{"a longer value", EncodePutKV("n", "k", strings.Repeat("v", 1001)), true},
		{"the same broker again", EncodeRegister(reg("x", 0, "A", version(0, 2, 2))), false},
		{"other permissions", EncodeWipeWrite("x"), false},
		{"a shorter value", EncodePutKV("n", "k", "v"), false},
		{"a topic less", EncodeDeleteTopic("t1", ""), false},
		{"a higher limit", EncodeSetOptions(map[string]string{"maxTableBytes": "100000"}), false},
		{"a new broker below it", EncodeRegister(reg("y", 0, "B")), false},
	}
	for _, step := range steps {
		before := w.state()
		result := w.apply(step.command)
		if refused := strings.Contains(result.Remark, "raise maxTableBytes"); refused != step.refused {
			t.Errorf("%s: %+v, want refused %v", step.name, result, step.refused)
		}
		if step.refused && w.state() != before {
			t.Errorf("%s: refused, and the tables changed", step.name)
		}
	}
}

// TestBrokerReturnsToFullTables promises that a client on one host cannot fill the tables so that a broker on another
// host can no longer register after a restart.
func TestBrokerReturnsToFullTables(t *testing.T) {
	w := newWorld(t)
	w.set("maxTableBytes", "1000000")
	fill := func(command func(i int) []byte) (done int) {
		for w.apply(from("10.0.0.2", command(done))).Remark == "" {
			done++
		}
		return done
	}
	key := func(i int) []byte { return EncodePutKV("n", strconv.Itoa(i), strings.Repeat("v", 1000)) }
	junk := func(i int) []byte { return EncodeRegister(reg(fmt.Sprint("junk", i), 0, "10.0.0.2:1")) }
	topic := func(i int) []byte {
		return EncodeRegisterTopic(fmt.Sprint("topic", i), []protocol.QueueData{{BrokerName: "junk0"}})
	}
	w.apply(from("10.0.0.2", junk(0)))
	if keys, brokers, topics := fill(key), fill(junk), fill(topic); keys < 800 || brokers > 20 || topics > 10 {
		t.Errorf("%d keys, %d brokers and %d topics fit", keys, brokers, topics)
	}
	broker := reg("x", 0, "10.0.0.1:10911", topics("a", "b", "c"))
	for range 3 {
		if r := w.apply(from("10.0.0.1", EncodeRegister(broker))); r.Remark != "" {
			t.Fatal(r.Remark)
		}
		if r := w.apply(EncodePutKV(DrainNamespace, "x", "drained")); r.Remark != "" {
			t.Error(r.Remark)
		}
		l := w.state().Live("c", "x", broker.Addr)
		w.apply(EncodeRemove([]Removal{{Key: l.key(), Registered: l.Registered}}))
		must(0, w.f.RestoreSnapshot(bytes.NewReader(w.snapshot())))
	}
}

func TestTooManyTopics(t *testing.T) {
	w := newWorld(t)
	w.set("maxTopicsPerRegistration", "2")
	if r := w.register(reg("x", 0, "A", topics("a", "b", "b"))); !strings.Contains(r.Remark, "more than 2 topics") {
		t.Errorf("three topics: %+v", r)
	}
	if r := w.register(reg("x", 0, "A")); r.Remark != "" {
		t.Errorf("two topics: %+v", r)
	}
}

// TestBrokerIsKnownByItsAddress promises that another host cannot use up the topic limit of a broker by registering
// the broker first. A registration counts as the broker's own if it comes from the IP address of the broker.
func TestBrokerIsKnownByItsAddress(t *testing.T) {
	w := newWorld(t)
	w.set("maxTopicsPerRegistration", "2")
	for i, host := range []string{"10.0.0.2", "10.0.0.1", "10.0.0.2"} {
		r := reg("x", 0, "10.0.0.1:10911", topics(fmt.Sprint("a", i), fmt.Sprint("b", i)), version(0, 1, int64(i)))
		refused := w.apply(WithCause(EncodeRegister(r), history.Cause{Host: host})).Remark != ""
		live := w.state().Live("c", "x", r.Addr)
		if want := []string{"10.0.0.2", "10.0.0.1", "10.0.0.1"}[i]; live.Host != want || refused != (i == 2) {
			t.Errorf("registration %d from %s: refused %v, host %s, want %s", i, host, refused, live.Host, want)
		}
	}
}

// TestStaticTopicsOfOtherHosts promises that only the host of a broker can turn the topics of the broker into static topics.
func TestStaticTopicsOfOtherHosts(t *testing.T) {
	w := newWorld(t)
	w.apply(WithCause(EncodeRegister(reg("x", 0, "A")), history.Cause{Host: "10.0.0.1"}))
	static := reg("x", 0, "A")
	static.Mappings = []protocol.QueueMapping{{BrokerName: "x", Topic: "t1", Epoch: 1}}
	for want, host := range []string{"10.0.0.2", "10.0.0.1"} {
		w.apply(WithCause(EncodeRegister(static), history.Cause{Host: host}))
		if got := len(w.state().Topic("t1").Mappings); got != want {
			t.Errorf("%d mappings after a registration from %s, want %d", got, host, want)
		}
	}
}

// TestTopicsOfBrokerAreLimited promises that the total number of topics of a broker name is limited, even if they come
// from several registrations. Otherwise, removing such a broker would delay all other commands. Registrations from
// another host can use only a part of the limit, so that they cannot prevent the broker from adding topics.
func TestTopicsOfBrokerAreLimited(t *testing.T) {
	w := newWorld(t)
	w.set("maxTopicsPerRegistration", "3")
	register := func(host string) func(names ...string) []byte {
		return func(names ...string) []byte {
			return WithCause(EncodeRegister(reg("x", 0, "A", topics(names...), version(0, 1, int64(w.index)))), history.Cause{Host: host})
		}
	}
	own, other := register("10.0.0.1"), register("10.0.0.2")
	single := func(name string) []byte {
		return EncodeRegisterTopic(name, []protocol.QueueData{{BrokerName: "x", Perm: 6}})
	}
	for _, step := range []struct {
		name    string
		command []byte
		refused bool
	}{
		{"two topics", own("a", "b"), false},
		{"one from another host", other("a", "c"), false},
		{"one more from another host", other("a", "d"), true},
		{"one more with request code 217", single("d"), true},
		{"three new topics", own("d", "e", "f"), false},
		{"one more", own("d", "e", "g"), true},
		{"no new topic", own("d", "e"), false},
		{"a topic deleted", EncodeDeleteTopic("a", ""), false},
		{"one more instead", own("d", "e", "g"), false},
	} {
		before := w.state()
		result := w.apply(step.command)
		if refused := strings.Contains(result.Remark, "raise maxTopicsPerRegistration"); refused != step.refused || refused && w.state() != before {
			t.Errorf("%s: %+v, want refused %v; changed: %v", step.name, result, step.refused, w.state() != before)
		}
	}
}

// TestLargeBackupIsRefused checks that a backup above maxTableBytes is refused when it is read
// and when its Restore command is applied.
func TestLargeBackupIsRefused(t *testing.T) {
	large := newWorld(t)
	for i := range 100 {
		large.apply(EncodePutKV("n", strconv.Itoa(i), strings.Repeat("v", 1000)))
	}
	if _, _, err := ReadBackup(large.snapshot(), 50000); err == nil || !strings.Contains(err.Error(), "raise maxTableBytes") {
		t.Errorf("%v", err)
	}
	w := newWorld(t)
	w.set("maxTableBytes", "50000")
	w.register(reg("x", 0, "A"))
	before := w.state()
	if r := w.apply(must(EncodeRestore(large.state())).Command); !strings.Contains(r.Remark, "raise maxTableBytes") || w.state() != before {
		t.Errorf("%+v", r)
	}
}

func TestLimitsOfOptions(t *testing.T) {
	for _, text := range []string{"", "0", "-1", "many", "1e9"} {
		o := DefaultOptions().with(storeOptions(map[string]string{"maxTableBytes": text}))
		if o != DefaultOptions() {
			t.Errorf("%q changed the options to %+v", text, o)
		}
	}
	o := DefaultOptions().with(storeOptions(map[string]string{"maxTableBytes": fmt.Sprint(math.MaxInt64)}))
	if got, _ := o.Get("maxTableBytes"); got != "9223372036854775807" {
		t.Errorf("got %s", got)
	}
}

func TestCheckSizeIsStricterThanDecode(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := drawRegistration(t)
		for range rapid.IntRange(0, 3).Draw(t, "large numbers") {
			n := rapid.Int32().Draw(t, "number")
			r.Topics = append(r.Topics, protocol.TopicConfig{ReadQueueNums: n, WriteQueueNums: n, Perm: n, SysFlag: n})
			r.Mappings = append(r.Mappings, protocol.QueueMapping{TotalQueues: n, Epoch: int64(n) << 32, Dirty: true, CurrIDs: []protocol.IDPair{{Logic: n, Phys: n}}})
			r.ID, r.TimeoutMillis = int64(n)<<32, int64(n)<<32
		}
		if stored := proto.Size(storeRegistration(r)); stored > r.maxEncoded() {
			t.Fatalf("stored in %d bytes, expected at most %d", stored, r.maxEncoded())
		}
	})
}

func TestCheckSize(t *testing.T) {
	r := reg("x", 0, "A")
	name := strings.Repeat("n", 1<<20)
	for range maxInflated>>20 - 1 {
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: name})
	}
	if err := r.CheckSize(); err != nil {
		t.Error(err)
	}
	r.Topics = append(r.Topics, protocol.TopicConfig{Name: name})
	if err := r.CheckSize(); !errors.Is(err, ErrRegistrationTooLarge) {
		t.Errorf("%v, want ErrRegistrationTooLarge", err)
	}
}

// TestBrokerDeletesATopicFromFullTables promises that deleteTopicWithBrokerRegistration needs no free memory.
func TestBrokerDeletesATopicFromFullTables(t *testing.T) {
	w := newWorld(t)
	w.set("deleteTopicWithBrokerRegistration", "true")
	w.register(reg("x", 0, "A", topics("a", "b", "c")))
	w.set("maxTableBytes", "1")
	r := reg("x", 0, "A", topics("a", "b"), version(0, 2, 2))
	r.Request = 1
	w.register(r)
	if res := w.register(r); w.state().Topic("c") != nil {
		t.Errorf("the topic is still there: %+v", res)
	}
}

// TestAddedTopicsLeaveTheReserve promises that a small broker can use the last tenth of the tables even if a client on
// another host has added many topics to it.
func TestAddedTopicsLeaveTheReserve(t *testing.T) {
	w := newWorld(t)
	from := func(host string, command []byte) Result {
		return w.apply(WithCause(command, history.Cause{Host: host}))
	}
	w.set("maxTableBytes", "2000000")
	from("own", EncodeRegister(reg("x", 0, "A")))
	w.set("deleteTopicWithBrokerRegistration", "true")
	for i := range 500 {
		from("other", EncodeRegisterTopic(strings.Repeat("t", 500)+strconv.Itoa(i), []protocol.QueueData{{BrokerName: "x", Perm: 6}}))
	}
	w.fillWithKV()
	r := reg("x", 0, "A", topics("t1", "t2", "t3"), version(0, 2, 2))
	r.Request = 1
	for range 2 { // the repetition shows that the broker does not have the added topics
		if res := from("own", EncodeRegister(r)); res.Code != protocol.Success {
			t.Error(res.Remark)
		}
	}
	if n := w.state().TopicsAt("x"); n != 3 {
		t.Errorf("the broker has %d topics, want 3", n)
	}
}

// fillWithKV fills the tables up to the reserve for brokers.
func (w *world) fillWithKV() {
	for i, size := 0, 1<<20; size > 0; i++ {
		if w.apply(EncodePutKV("n", strconv.Itoa(i), strings.Repeat("v", size))).Code != protocol.Success {
			size /= 2
		}
	}
}

// TestOneHostCannotFillTheReserve covers tricks with which a host could get more than its share of the last tenth of the
// tables: exchanging filter servers for static mappings of the same size, and adding topics to a broker of another host.
func TestOneHostCannotFillTheReserve(t *testing.T) {
	const limit = 2000000
	for name, round := range map[string]func(i int) []*Registration{
		"mappings": func(i int) []*Registration {
			filters, mapping := reg("own", 0, "B", topics("a", "b")), reg("own", 0, "B", topics("a", "b"))
			filters.HasFilters, mapping.HasFilters, filters.Filters = true, true, []string{strings.Repeat("f", 4000)}
			mapping.Mappings = []protocol.QueueMapping{{Topic: strconv.Itoa(i), BrokerName: "own", Scope: strings.Repeat("s", 3000)}}
			return []*Registration{filters, mapping}
		},
		"slave with filter servers": func(i int) []*Registration {
			filters, slave := reg("real", -1, "B"), reg("real", -1, "B", topics("a", strings.Repeat("t", 250)+strconv.Itoa(i)))
			filters.HasFilters, slave.HasFilters, filters.Filters, slave.Acting = true, true, []string{strings.Repeat("f", 4000)}, ActingFalse
			return []*Registration{filters, slave}
		},
		"slave": func(i int) []*Registration {
			slave := reg("real", -1, "B", topics("a", strings.Repeat("t", 250)+strconv.Itoa(i)))
			slave.Acting = ActingFalse
			return []*Registration{slave}
		},
	} {
		w := newWorld(t)
		w.set("maxTableBytes", strconv.Itoa(limit))
		w.apply(WithCause(EncodeRegister(reg("real", 0, "A", topics("a", "b"))), history.Cause{Host: "real"}))
		w.fillWithKV()
		for i := range 200 {
			for _, r := range round(i) {
				w.apply(WithCause(EncodeRegister(r), history.Cause{Host: "other"}))
			}
		}
		if used := w.state().Bytes() - limit/10*9; used > limit/100 {
			t.Errorf("%s: the host has taken %d bytes of the reserve", name, used)
		}
	}
}
