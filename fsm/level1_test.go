package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// newLevel1World returns a state machine that gets all commands with version 1. The tests in this file describe the
// frozen rules in level1.go.
func newLevel1World(t testing.TB) *world { return newWorldAt(t, 1) }

// TestImpostorHasNoLastingEffect promises that the next registration of a broker undoes everything that a client on
// another host has done to the broker and its topics by registering in its name.
func TestImpostorHasNoLastingEffect(t *testing.T) {
	for _, addr := range []string{"10.0.0.1:10911", "broker-x:10911"} {
		for name, attack := range impostorAttacks(addr) {
			t.Run(addr+" "+name, func(t *testing.T) {
				w := newLevel1World(t)
				w.set("maxTopicsPerRegistration", "10")
				broker := from("10.0.0.1", RegisterBroker(reg("x", 0, addr, func(r *Registration) { r.AtAddr = protocol.HostOf(addr) == "" })))
				w.apply(broker)
				for _, command := range attack {
					w.apply(from("10.0.0.2", command))
				}
				must(0, w.f.RestoreSnapshot(bytes.NewReader(w.snapshot())))
				if r := w.apply(broker); r.Conflict || r.Remark != "" || w.members("x") != "0="+addr {
					t.Errorf("%+v, members %s", r, w.members("x"))
				}
				for _, topic := range []string{"t1", "t2"} {
					got := w.state().Topic(topic)
					if got == nil || got.Queue("x") == nil || got.Queue("x").Write != 8 || len(got.Mappings) > 0 {
						t.Errorf("topic %s: %+v", topic, got)
					}
				}
			})
		}
	}
}

func from(host string, command Proposal) Proposal {
	return command.WithCause(history.Cause{Host: host})
}

// impostorAttacks returns the commands of a client on another host than the broker "x", which has the given address.
func impostorAttacks(addr string) map[string][]Proposal {
	const other = "10.0.0.2:10911"
	static := func(r *Registration) { r.Mappings = []protocol.QueueMapping{{BrokerName: "x", Topic: "t1", Epoch: 9}} }
	many := func(first int) func(*Registration) {
		names := make([]string, 10)
		for i := range names {
			names[i] = fmt.Sprint("junk", first+i)
		}
		return topics(names...)
	}
	withoutQueues := RegisterTopic("t1", []protocol.QueueData{{BrokerName: "x"}})
	return map[string][]Proposal{
		"claims the broker id with a high state version": {RegisterBroker(reg("x", 0, other, version(1<<62, 1, 1)))},
		"claims the broker id with a static topic":       {RegisterBroker(reg("x", 0, other, static))},
		"registers the address with a static topic":      {RegisterBroker(reg("x", 0, other)), RegisterBroker(reg("x", 0, addr, static))},
		"removes the queues of a topic":                  {RegisterBroker(reg("x", 0, other)), RegisterBroker(reg("x", 0, addr)), withoutQueues},
		"uses up the limit for topics": {RegisterBroker(reg("x", 0, other, many(0))), DeleteTopic("t1", ""), DeleteTopic("t2", ""),
			RegisterBroker(reg("x", 0, addr, many(10)))},
	}
}

// TestTimeoutOfOtherHosts promises that only the host of a broker can change its timeout. With a short one, the broker
// would be removed before its next registration.
func TestTimeoutOfOtherHosts(t *testing.T) {
	w := newLevel1World(t)
	timeout := func(millis int64) Proposal {
		return RegisterBroker(reg("x", 0, "A", func(r *Registration) { r.TimeoutMillis = millis }))
	}
	w.apply(from("10.0.0.1", timeout(60_000)))
	w.apply(from("10.0.0.2", timeout(3000)))
	if got := w.state().Registered("c", "x", "A").TimeoutMillis; got != 60_000 {
		t.Errorf("the timeout is now %d ms", got)
	}
}

// TestImpostorWithoutTopics promises that a client cannot use up the limit of a broker's topics by registering as its
// master with static mappings only.
func TestImpostorWithoutTopics(t *testing.T) {
	w := newLevel1World(t)
	from := func(host string, r *Registration) Result {
		return w.apply(RegisterBroker(r).WithCause(history.Cause{Host: host}))
	}
	w.set("maxTopicsPerRegistration", "1000")
	from("own", reg("x", 0, "A"))
	for part := range 2 {
		r := reg("x", 0, "B", topics())
		for i := range 999 {
			r.Mappings = append(r.Mappings, mapping(fmt.Sprint(part, " ", i), "x", 1))
		}
		from("other", r)
	}
	if res := from("own", reg("x", 0, "A", topics("t1", "t2", "t3"), version(0, 2, 2))); res.Code != protocol.Success {
		t.Error(res.Remark)
	}
}

// TestBrokerWithAnotherSourceKeepsItsTopics covers a broker behind NAT whose requests come from a new IP address, and which
// splits its table. Its new topics must stay, and its repeated registrations must change nothing.
func TestBrokerWithAnotherSourceKeepsItsTopics(t *testing.T) {
	w := newLevel1World(t)
	w.set("deleteTopicWithBrokerRegistration", "true")
	w.apply(RegisterBroker(reg("x", 0, "A")).WithCause(history.Cause{Host: "old"}))
	var last Result
	for range 4 {
		for i, part := range [][]string{{"t1", "new1"}, {"t2", "new2"}} {
			r := reg("x", 0, "A", topics(part...), version(0, 2, 2))
			r.Request = uint64(i + 1)
			last = w.apply(RegisterBroker(r).WithCause(history.Cause{Host: "new"}))
		}
	}
	if n := w.state().TopicsAt("x"); n != 4 || last.Changed {
		t.Errorf("%d topics, want 4; the last registration has changed something: %v", n, last.Changed)
	}
}

// TestMasterRemovesWhatItFinds covers a client that prepares a group before its master starts, with static mappings but
// no topics.
func TestMasterRemovesWhatItFinds(t *testing.T) {
	w := newLevel1World(t)
	early := reg("x", 0, "10.6.6.6:1", topics())
	early.Mappings = []protocol.QueueMapping{{Topic: "junk", BrokerName: "x"}}
	w.apply(RegisterBroker(early).WithCause(history.Cause{Host: "10.6.6.6"}))
	w.apply(RegisterBroker(reg("x", 0, "10.0.0.1:1", topics("a", "b"))).WithCause(history.Cause{Host: "10.0.0.1"}))
	if w.state().Topic("junk") != nil {
		t.Error("the mapping of the client is still there")
	}
}

// TestMasterRestoresItsQueues covers a client that becomes master without topics, removes the queues of a topic, and then
// registers the address and DataVersion of the real master.
func TestMasterRestoresItsQueues(t *testing.T) {
	w := newLevel1World(t)
	send := func(host string, command Proposal) { w.apply(from(host, command)) }
	real := reg("x", 0, "10.0.0.1:1", topics("a", "b"))
	send("10.0.0.1", RegisterBroker(real))
	want := *w.state().Topic("a").Queue("x")
	send("10.6.6.6", RegisterBroker(reg("x", 0, "10.6.6.6:1", topics())))
	send("10.6.6.6", RegisterTopic("a", []protocol.QueueData{{BrokerName: "x"}}))
	if got := *w.state().Topic("a").Queue("x"); got != want {
		t.Errorf("a master that has registered no topics has changed them to %+v", got)
	}
	send("10.6.6.6", RegisterBroker(reg("x", 0, real.Addr, topics())))
	send("10.0.0.1", RegisterBroker(real))
	if got := *w.state().Topic("a").Queue("x"); got != want {
		t.Errorf("the topic has %+v, want %+v", got, want)
	}
}

// TestTopicsOfOtherHostsAreNotLost promises that topics do not count as lost if only a client on another host has registered
// them in the name of the broker. Otherwise, an administrator would be advised to create them.
func TestTopicsOfOtherHostsAreNotLost(t *testing.T) {
	w := newLevel1World(t)
	register := func(host string, counter int64, names ...string) {
		r := reg("x", 0, "A", topics(names...), version(0, 1, counter))
		r.Host, r.Version = host, 1
		w.apply(RegisterBroker(w.state().Difference(r, w.index)).WithCause(history.Cause{Host: host}))
	}
	register("10.0.0.1", 5, "a", "b", "e")
	register("10.0.0.2", 99, "a", "junk1", "junk2", "d")
	if err := w.f.RestoreSnapshot(bytes.NewReader(w.snapshot())); err != nil {
		t.Fatal(err)
	}
	register("10.0.0.1", 6, "a", "b", "e", "d")
	register("10.0.0.1", 1, "a")
	if got := w.lost("x"); !slices.Equal(got, []string{"b", "d", "e"}) {
		t.Errorf("lost topics %v, want b, d and e", got)
	}
}

// TestHostStays promises that another host cannot take over a live broker by registering it in another cluster.
func TestHostStays(t *testing.T) {
	w := newLevel1World(t)
	w.apply(RegisterBroker(reg("x", 0, "A")).WithCause(history.Cause{Host: "first"}))
	w.apply(RegisterBroker(reg("x", 0, "A", func(r *Registration) { r.Cluster = "other" })).WithCause(history.Cause{Host: "second"}))
	if l := w.state().Registered("other", "x", "A"); l == nil || l.Host != "first" {
		t.Errorf("%+v, want a broker of the first host", l)
	}
}

// TestOnlyBrokerChangesItsTopics promises that no other client can take the queues of a live broker out of the routes.
// A broker with enableSingleTopicRegister=true changes its own topics with request code 217.
func TestOnlyBrokerChangesItsTopics(t *testing.T) {
	w := newLevel1World(t)
	w.apply(RegisterBroker(reg("x", 0, "A")).WithCause(history.Cause{Host: "10.0.0.1"}))
	w.apply(RegisterBroker(reg("x", 1, "B")).WithCause(history.Cause{Host: "10.0.0.2"}))
	set := func(topic, host string, perm int32) {
		queues := []protocol.QueueData{{BrokerName: "x", Perm: perm}}
		if r := w.apply(RegisterTopic(topic, queues).WithCause(history.Cause{Host: host})); r.Code != protocol.Success {
			t.Errorf("%s from %s: %+v", topic, host, r)
		}
	}
	set("t1", "10.0.0.2", 0)
	set("new", "10.0.0.2", 2)
	set("t2", "10.0.0.1", 4)
	if w.perm("t1", "x") != 6 || w.perm("new", "x") != 2 || w.perm("t2", "x") != 4 {
		t.Errorf("permissions %d, %d and %d, want 6, 2 and 4", w.perm("t1", "x"), w.perm("new", "x"), w.perm("t2", "x"))
	}
}

// TestBrokerReturnsToFullTables promises that a client on one host cannot fill the tables so that a broker on another
// host can no longer register after a restart.
func TestBrokerReturnsToFullTables(t *testing.T) {
	w := newLevel1World(t)
	w.set("maxTableBytes", "1000000")
	fill := func(command func(i int) Proposal) (done int) {
		for w.apply(from("10.0.0.2", command(done))).Remark == "" {
			done++
		}
		return done
	}
	key := func(i int) Proposal { return PutKV("n", strconv.Itoa(i), strings.Repeat("v", 1000)) }
	junk := func(i int) Proposal { return RegisterBroker(reg(fmt.Sprint("junk", i), 0, "10.0.0.2:1")) }
	topic := func(i int) Proposal {
		return RegisterTopic(fmt.Sprint("topic", i), []protocol.QueueData{{BrokerName: "junk0"}})
	}
	w.apply(from("10.0.0.2", junk(0)))
	if keys, brokers, topics := fill(key), fill(junk), fill(topic); keys < 800 || brokers > 20 || topics > 10 {
		t.Errorf("%d keys, %d brokers and %d topics fit", keys, brokers, topics)
	}
	broker := reg("x", 0, "10.0.0.1:10911", topics("a", "b", "c"))
	for range 3 {
		if r := w.apply(from("10.0.0.1", RegisterBroker(broker))); r.Remark != "" {
			t.Fatal(r.Remark)
		}
		if r := w.apply(PutKV(DrainNamespace, "x", "drained")); r.Remark != "" {
			t.Error(r.Remark)
		}
		l := w.state().Registered("c", "x", broker.Addr)
		w.apply(RemoveBrokers([]Removal{{Key: l.key(), LogIndex: l.LogIndex}}))
		must(0, w.f.RestoreSnapshot(bytes.NewReader(w.snapshot())))
	}
}

// TestBrokerIsKnownByItsAddress promises that another host cannot use up the topic limit of a broker by registering
// the broker first. A registration counts as the broker's own if it comes from the IP address of the broker.
func TestBrokerIsKnownByItsAddress(t *testing.T) {
	w := newLevel1World(t)
	w.set("maxTopicsPerRegistration", "2")
	for i, host := range []string{"10.0.0.2", "10.0.0.1", "10.0.0.2"} {
		r := reg("x", 0, "10.0.0.1:10911", topics(fmt.Sprint("a", i), fmt.Sprint("b", i)), version(0, 1, int64(i)))
		refused := w.apply(RegisterBroker(r).WithCause(history.Cause{Host: host})).Remark != ""
		registered := w.state().Registered("c", "x", r.Addr)
		if want := []string{"10.0.0.2", "10.0.0.1", "10.0.0.1"}[i]; registered.Host != want || refused != (i == 2) {
			t.Errorf("registration %d from %s: refused %v, host %s, want %s", i, host, refused, registered.Host, want)
		}
	}
}

// TestStaticTopicsOfOtherHosts promises that only the host of a broker can turn the topics of the broker into static topics.
func TestStaticTopicsOfOtherHosts(t *testing.T) {
	w := newLevel1World(t)
	w.apply(RegisterBroker(reg("x", 0, "A")).WithCause(history.Cause{Host: "10.0.0.1"}))
	static := reg("x", 0, "A")
	static.Mappings = []protocol.QueueMapping{{BrokerName: "x", Topic: "t1", Epoch: 1}}
	for want, host := range []string{"10.0.0.2", "10.0.0.1"} {
		w.apply(RegisterBroker(static).WithCause(history.Cause{Host: host}))
		if got := len(w.state().Topic("t1").Mappings); got != want {
			t.Errorf("%d mappings after a registration from %s, want %d", got, host, want)
		}
	}
}

// TestTopicsOfBrokerAreLimited promises that the total number of topics of a broker name is limited, even if they come
// from several registrations. Otherwise, removing such a broker would delay all other commands. Registrations from
// another host can use only a part of the limit, so that they cannot prevent the broker from adding topics.
func TestTopicsOfBrokerAreLimited(t *testing.T) {
	w := newLevel1World(t)
	w.set("maxTopicsPerRegistration", "3")
	register := func(host string) func(names ...string) Proposal {
		return func(names ...string) Proposal {
			return RegisterBroker(reg("x", 0, "A", topics(names...), version(0, 1, int64(w.index)))).WithCause(history.Cause{Host: host})
		}
	}
	own, other := register("10.0.0.1"), register("10.0.0.2")
	single := func(name string) Proposal {
		return RegisterTopic(name, []protocol.QueueData{{BrokerName: "x", Perm: 6}})
	}
	for _, step := range []struct {
		name    string
		command Proposal
		refused bool
	}{
		{"two topics", own("a", "b"), false},
		{"one from another host", other("a", "c"), false},
		{"one more from another host", other("a", "d"), true},
		{"one more with request code 217", single("d"), true},
		{"three new topics", own("d", "e", "f"), false},
		{"one more", own("d", "e", "g"), true},
		{"no new topic", own("d", "e"), false},
		{"a topic deleted", DeleteTopic("a", ""), false},
		{"one more instead", own("d", "e", "g"), false},
	} {
		before := w.state()
		result := w.apply(step.command)
		if refused := strings.Contains(result.Remark, "raise maxTopicsPerRegistration"); refused != step.refused || refused && w.state() != before {
			t.Errorf("%s: %+v, want refused %v; changed: %v", step.name, result, step.refused, w.state() != before)
		}
	}
}

// TestAddedTopicsLeaveTheReserve promises that a small broker can use the last tenth of the tables even if a client on
// another host has added many topics to it.
func TestAddedTopicsLeaveTheReserve(t *testing.T) {
	w := newLevel1World(t)
	from := func(host string, command Proposal) Result {
		return w.apply(command.WithCause(history.Cause{Host: host}))
	}
	w.set("maxTableBytes", "2000000")
	from("own", RegisterBroker(reg("x", 0, "A")))
	w.set("deleteTopicWithBrokerRegistration", "true")
	for i := range 500 {
		from("other", RegisterTopic(strings.Repeat("t", 500)+strconv.Itoa(i), []protocol.QueueData{{BrokerName: "x", Perm: 6}}))
	}
	w.fillWithKV()
	r := reg("x", 0, "A", topics("t1", "t2", "t3"), version(0, 2, 2))
	r.Request = 1
	for range 2 { // the repetition shows that the broker does not have the added topics
		if res := from("own", RegisterBroker(r)); res.Code != protocol.Success {
			t.Error(res.Remark)
		}
	}
	if n := w.state().TopicsAt("x"); n != 3 {
		t.Errorf("the broker has %d topics, want 3", n)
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
		w := newLevel1World(t)
		w.set("maxTableBytes", strconv.Itoa(limit))
		w.apply(RegisterBroker(reg("real", 0, "A", topics("a", "b"))).WithCause(history.Cause{Host: "real"}))
		w.fillWithKV()
		for i := range 200 {
			for _, r := range round(i) {
				w.apply(RegisterBroker(r).WithCause(history.Cause{Host: "other"}))
			}
		}
		if used := w.state().Bytes() - limit/10*9; used > limit/100 {
			t.Errorf("%s: the host has taken %d bytes of the reserve", name, used)
		}
	}
}
