package fsm

import (
	"bytes"
	"fmt"
	"testing"

	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// TestImpostorHasNoLastingEffect promises that the next registration of a broker undoes everything that a client on
// another host has done to the broker and its topics by registering in its name.
func TestImpostorHasNoLastingEffect(t *testing.T) {
	for _, addr := range []string{"10.0.0.1:10911", "broker-x:10911"} {
		for name, attack := range impostorAttacks(addr) {
			t.Run(addr+" "+name, func(t *testing.T) {
				w := newWorld(t)
				w.set("maxTopicsPerRegistration", "10")
				broker := from("10.0.0.1", EncodeRegister(reg("x", 0, addr, func(r *Registration) { r.AtAddr = protocol.HostOf(addr) == "" })))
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

func from(host string, command []byte) []byte {
	return WithCause(command, history.Cause{Host: host})
}

// impostorAttacks returns the commands of a client on another host than the broker "x", which has the given address.
func impostorAttacks(addr string) map[string][][]byte {
	const other = "10.0.0.2:10911"
	static := func(r *Registration) { r.Mappings = []protocol.QueueMapping{{BrokerName: "x", Topic: "t1", Epoch: 9}} }
	many := func(first int) func(*Registration) {
		names := make([]string, 10)
		for i := range names {
			names[i] = fmt.Sprint("junk", first+i)
		}
		return topics(names...)
	}
	withoutQueues := EncodeRegisterTopic("t1", []protocol.QueueData{{BrokerName: "x"}})
	return map[string][][]byte{
		"claims the broker id with a high state version": {EncodeRegister(reg("x", 0, other, version(1<<62, 1, 1)))},
		"claims the broker id with a static topic":       {EncodeRegister(reg("x", 0, other, static))},
		"registers the address with a static topic":      {EncodeRegister(reg("x", 0, other)), EncodeRegister(reg("x", 0, addr, static))},
		"removes the queues of a topic":                  {EncodeRegister(reg("x", 0, other)), EncodeRegister(reg("x", 0, addr)), withoutQueues},
		"uses up the limit for topics": {EncodeRegister(reg("x", 0, other, many(0))), EncodeDeleteTopic("t1", ""), EncodeDeleteTopic("t2", ""),
			EncodeRegister(reg("x", 0, addr, many(10)))},
	}
}

// TestTimeoutOfOtherHosts promises that only the host of a broker can change its timeout. With a short one, the broker
// would be removed before its next registration.
func TestTimeoutOfOtherHosts(t *testing.T) {
	w := newWorld(t)
	timeout := func(millis int64) []byte {
		return EncodeRegister(reg("x", 0, "A", func(r *Registration) { r.TimeoutMillis = millis }))
	}
	w.apply(from("10.0.0.1", timeout(60_000)))
	w.apply(from("10.0.0.2", timeout(3000)))
	if got := w.state().Live("c", "x", "A").TimeoutMillis; got != 60_000 {
		t.Errorf("the timeout is now %d ms", got)
	}
}

// TestImpostorWithoutTopics promises that a client cannot use up the limit of a broker's topics by registering as its
// master with static mappings only.
func TestImpostorWithoutTopics(t *testing.T) {
	w := newWorld(t)
	from := func(host string, r *Registration) Result {
		return w.apply(WithCause(EncodeRegister(r), history.Cause{Host: host}))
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
	w := newWorld(t)
	w.set("deleteTopicWithBrokerRegistration", "true")
	w.apply(WithCause(EncodeRegister(reg("x", 0, "A")), history.Cause{Host: "old"}))
	var last Result
	for range 4 {
		for i, part := range [][]string{{"t1", "new1"}, {"t2", "new2"}} {
			r := reg("x", 0, "A", topics(part...), version(0, 2, 2))
			r.Request = uint64(i + 1)
			last = w.apply(WithCause(EncodeRegister(r), history.Cause{Host: "new"}))
		}
	}
	if n := w.state().TopicsAt("x"); n != 4 || last.Changed {
		t.Errorf("%d topics, want 4; the last registration has changed something: %v", n, last.Changed)
	}
}

// TestMasterRemovesWhatItFinds covers a client that prepares a group before its master starts, with static mappings but
// no topics.
func TestMasterRemovesWhatItFinds(t *testing.T) {
	w := newWorld(t)
	early := reg("x", 0, "10.6.6.6:1", topics())
	early.Mappings = []protocol.QueueMapping{{Topic: "junk", BrokerName: "x"}}
	w.apply(WithCause(EncodeRegister(early), history.Cause{Host: "10.6.6.6"}))
	w.apply(WithCause(EncodeRegister(reg("x", 0, "10.0.0.1:1", topics("a", "b"))), history.Cause{Host: "10.0.0.1"}))
	if w.state().Topic("junk") != nil {
		t.Error("the mapping of the client is still there")
	}
}

// TestMasterRestoresItsQueues covers a client that becomes master without topics, removes the queues of a topic, and then
// registers the address and DataVersion of the real master.
func TestMasterRestoresItsQueues(t *testing.T) {
	w := newWorld(t)
	send := func(host string, command []byte) { w.apply(from(host, command)) }
	real := reg("x", 0, "10.0.0.1:1", topics("a", "b"))
	send("10.0.0.1", EncodeRegister(real))
	want := *w.state().Topic("a").Queue("x")
	send("10.6.6.6", EncodeRegister(reg("x", 0, "10.6.6.6:1", topics())))
	send("10.6.6.6", EncodeRegisterTopic("a", []protocol.QueueData{{BrokerName: "x"}}))
	if got := *w.state().Topic("a").Queue("x"); got != want {
		t.Errorf("a master that has registered no topics has changed them to %+v", got)
	}
	send("10.6.6.6", EncodeRegister(reg("x", 0, real.Addr, topics())))
	send("10.0.0.1", EncodeRegister(real))
	if got := *w.state().Topic("a").Queue("x"); got != want {
		t.Errorf("the topic has %+v, want %+v", got, want)
	}
}
