package nameserver

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"namesrv/fsm"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/register"
	"namesrv/remoting/protocol"
)

// TestDrain promises that no route allows clients to write to a drained broker, even after the broker has registered a
// new topic. Undrain must restore exactly the former permissions.
func TestDrain(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c := r.dial()
	r.enableOrders()
	b := master("T", "ReadOnly")
	c.register(b)
	c.want(protocol.Success, protocol.RegisterTopicInNamesrv, fields{"topic": "ReadOnly"}, []byte(`{"queueDatas":[{"brokerName":"b","readQueueNums":8,"writeQueueNums":8,"perm":4}]}`)...)
	c.want(protocol.Success, protocol.PutKVConfig, fields{"namespace": fsm.OrderNamespace, "key": "T", "value": "b:4;other:4"})
	perms := func() string {
		var found []string
		for _, topic := range []string{"T", "ReadOnly", "New"} {
			body := string(c.call(protocol.GetRouteInfoByTopic, fields{"topic": topic}).Body)
			for _, word := range []string{`"perm":4`, `"perm":6`, "b:4;other:4", `"other:4"`} {
				if strings.Contains(body, word) {
					found = append(found, topic+" "+word)
				}
			}
		}
		return strings.Join(found, ", ")
	}
	before := perms()
	if want := `T "perm":6, T b:4;other:4, ReadOnly "perm":4`; before != want {
		t.Fatalf("before: %s, want %s", before, want)
	}
	if _, err := r.service.Drain(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	b.topics = append(b.topics, "New")
	c.register(b)
	if got, want := perms(), `T "perm":4, T "other:4", ReadOnly "perm":4, New "perm":4`; got != want {
		t.Errorf("drained: %s, want %s", got, want)
	}
	for _, code := range []protocol.Code{protocol.PutKVConfig, protocol.DeleteKVConfig} { // only the HTTP port may drain brokers
		c.want(protocol.SystemError, code, fields{"namespace": fsm.DrainNamespace, "key": "b", "value": ""})
	}
	if err := r.service.Undrain(t.Context(), "b"); err != nil {
		t.Fatal(err)
	}
	if got, want := perms(), before+`, New "perm":6`; got != want {
		t.Errorf("undrained: %s, want %s", got, want)
	}
}

// TestWriters covers clients that may still send messages to a drained broker. A client counts as one of them until it
// has requested the routes of all topics that it uses again.
func TestWriters(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	c, other := r.dial(), r.dial()
	c.register(master("T", "U"))
	query := func(from *client, topics ...string) {
		for _, topic := range topics {
			from.call(protocol.GetRouteInfoByTopic, fields{"topic": topic})
		}
	}
	query(c, "T", "U", "Missing")
	query(other, "Missing")
	index, err := r.service.Drain(t.Context(), "b")
	if err != nil {
		t.Fatal(err)
	}
	check := func(want string) {
		t.Helper()
		list := r.sessions.clients.Writers(&peerpb.ListWriters{Broker: "b", Drained: index})
		got := fmt.Sprint(list.Users, " users")
		for _, w := range list.Clients {
			got += fmt.Sprintf(" %s", w.Topics)
		}
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	check("1 users [T U]")
	query(c, "T", "T")
	check("1 users [U]")
	query(c, "U")
	check("1 users")
	query(other, "T")
	check("2 users")
}

// TestSlowChangesWaitForEarlierOnes promises that a change of many topics is not written to the Raft log while this
// peer still has to apply earlier changes. Such changes take long, and clients could otherwise add them to the log
// faster than the peers apply them.
func TestSlowChangesWaitForEarlierOnes(t *testing.T) {
	r := newRig(t, withoutJournal)
	c := r.dial()
	b := broker{cluster: "c", name: "b", addr: "b:1", counter: 1, topics: []string{"t", "u"}}
	c.register(b)
	large := broker{cluster: "c", name: "large", addr: "l:1", counter: 2, topics: manyTopics(register.SlowTopics + 1)}
	c.register(large)
	gone := broker{cluster: "c", name: "gone", addr: "g:1", counter: 1, topics: large.topics}
	c.register(gone)
	if _, err := r.service.Evict(t.Context(), gone.addr, ""); err != nil {
		t.Fatal(err)
	}
	gone.topics = []string{"t", "u"}
	c.register(gone)
	r.raft.set(func(g *fakeRaft) { g.confirm = context.DeadlineExceeded })
	before := r.raft.entries()
	c.want(protocol.SystemError, protocol.WipeWritePermOfBroker, fields{"brokerName": "b"})
	b.counter, b.topics = 2, manyTopics(register.SlowTopics+1)
	if res := c.send(b.request()); res.Code != protocol.SystemError {
		t.Errorf("code %d for a registration with many topics", res.Code)
	}
	large.counter, large.topics = 1, []string{"t", "u"}
	if res := c.send(large.request()); res.Code != protocol.SystemError {
		t.Errorf("code %d for a registration that shows the loss of many topics", res.Code)
	}
	gone.counter++
	if res := c.send(gone.request()); res.Code != protocol.SystemError {
		t.Errorf("code %d for the registration of a broker with many lost topics", res.Code)
	}
	if after := r.raft.entries(); after != before {
		t.Errorf("%d changes were logged", after-before)
	}
}
