package nameserver

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"

	"namesrv/cluster"
	"namesrv/remoting/protocol"
)

// elected returns a registration request of a broker that a controller has elected as master. Such a broker sends the
// epoch of its election as stateVersion.
func (b broker) elected(stateVersion int64) *protocol.Command {
	req := b.request()
	delete(req.ExtFields, "bodyCrc32")
	req.Body = []byte(strings.Replace(string(req.Body), `"stateVersion":0`, `"stateVersion":`+strconv.FormatInt(stateVersion, 10), 1))
	return req
}

// warnings returns the log lines about conflicts between brokers.
func (l *logText) warnings() []string {
	var found []string
	for _, line := range l.since(0) {
		if strings.HasPrefix(line, "[WARN]") {
			found = append(found, line)
		}
	}
	return found
}

// TestRivalForAMastersID covers an unknown broker that registers with the broker id of a live master, which another
// controller has elected. The unknown broker gets the id, because it claims to be elected later: its registration has a
// higher state version. The log must contain both addresses. After an administrator has evicted the unknown broker, the
// master gets its id back with its next registration.
func TestRivalForAMastersID(t *testing.T) {
	t.Parallel()
	log := new(logText)
	r := newRig(t, logTo(log))
	real := master("t1", "t2")
	rival := real
	rival.addr = "10.6.6.6:10911"
	conn, foreign := r.dial(), r.dial()
	conn.send(real.elected(1))
	foreign.send(rival.elected(1 << 62))
	for range 3 {
		conn.send(real.elected(1)) // the response is "success", but the registration is ignored
	}
	if r.tables.State().RegisteredByKey(real.key()) != nil {
		t.Fatal("the test is wrong: the rival does not hold the id")
	}
	lines := log.warnings()
	if len(lines) != 2 {
		t.Fatalf("warnings: %q, want one for the takeover and one for the master that is ignored", lines)
	}
	for i, words := range [][]string{
		{"address=10.6.6.6:10911", "other=10.0.0.1:10911", "connection=127.0.0.1:", "taken over the ID", "namesrv broker evict"},
		{"address=10.0.0.1:10911", "other=10.6.6.6:10911", "connection=127.0.0.1:", "ignored"},
	} {
		for _, word := range words {
			if !strings.Contains(lines[i], word) {
				t.Errorf("no %q in %s", word, lines[i])
			}
		}
	}
	if taken, ignored := r.service.registrations.Conflicts.Taken.Load(), r.service.registrations.Conflicts.Ignored.Load(); taken != 1 || ignored != 3 {
		t.Errorf("%d taken and %d ignored, want 1 and 3", taken, ignored)
	}
	evicted, err := r.service.Evict(t.Context(), rival.addr, "")
	if err != nil || len(evicted) != 1 || evicted[0].Addr != rival.addr {
		t.Fatalf("evicted %+v, %v", evicted, err)
	}
	conn.send(real.elected(1))
	if r.tables.State().RegisteredByKey(real.key()) == nil || r.tables.State().Topic("t2") == nil {
		t.Error("the real master did not get its place back")
	}
}

func TestEvict(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	a, b := master("t1", "t2"), master("t1", "t2")
	b.name, b.cluster = "other", "d" // two clusters contain a broker with this address
	c := r.dial()
	c.register(a)
	c.register(b)
	for _, missing := range [][2]string{{"10.0.0.2:10911", ""}, {a.addr, "none"}} {
		if _, err := r.service.Evict(t.Context(), missing[0], missing[1]); !errors.Is(err, ErrAbsent) {
			t.Errorf("%q: %v, want ErrAbsent", missing, err)
		}
	}
	if _, err := r.service.Evict(t.Context(), a.addr, "other"); err != nil {
		t.Fatal(err)
	}
	if r.tables.State().RegisteredByKey(a.key()) == nil || r.tables.State().RegisteredByKey(b.key()) != nil {
		t.Error("not exactly the registration under the given name was removed")
	}
}

// TestLogNamesWhoActsOnALiveBroker promises a warning with the address of the client for each request that changes
// the registration of a connected broker.
func TestLogNamesWhoActsOnALiveBroker(t *testing.T) {
	t.Parallel()
	real := master("t1", "t2")
	for _, tc := range []struct {
		name string
		do   func(c *client)
		want string
	}{
		{"takes its topics", func(c *client) {
			b := real
			b.topics, b.counter = []string{"x", "y"}, 2
			c.register(b)
		}, "another connection registers the same address"},
		{"moves it to another cluster", func(c *client) {
			b := real
			b.cluster = "x"
			c.register(b)
		}, "another connection registers the same address"},
		{"takes its id", func(c *client) {
			b := real
			b.addr = "10.6.6.6:10911"
			c.register(b)
		}, "two live addresses claim one broker id"},
		{"takes its id from another cluster", func(c *client) {
			b := real
			b.addr, b.cluster = "10.6.6.6:10911", "x"
			c.register(b)
		}, "two live addresses claim one broker id"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			log := new(logText)
			r := newRig(t, logTo(log))
			r.dial().register(real)
			rival := r.dial()
			tc.do(rival)
			lines := log.warnings()
			if len(lines) != 1 || !strings.Contains(lines[0], tc.want) || !strings.Contains(lines[0], "connection="+r.newest.Load().RemoteAddr()) {
				t.Errorf("warnings %q, want one %q with %s", lines, tc.want, r.newest.Load().RemoteAddr())
			}
		})
	}
}

// TestFloodDoesNotHideTheClient promises that the log contains the address of a client that registers hundreds of
// brokers and then unregisters a live one on its own host. The log may leave out some of these changes, but not the last.
func TestFloodDoesNotHideTheClient(t *testing.T) {
	t.Parallel()
	log := new(logText)
	r := newRig(t, logTo(log))
	real := master("t1", "t2")
	r.dial().register(real)
	rival := r.dial()
	for i := range 300 {
		b := real
		b.name = "flood" + strconv.Itoa(i)
		rival.register(b)
	}
	rival.want(protocol.Success, protocol.UnregisterBroker, real.unregister())
	lines := log.since(0)
	if last := lines[len(lines)-1]; !strings.Contains(last, "broker unregistered") || !strings.Contains(last, "connection=127.0.0.1:") {
		t.Errorf("the last of %d lines is %s, want one that names the client", len(lines), last)
	}
}

// TestRemovalByConflictIsLogged promises that the log names a client that removes a broker by registering it with the
// id of another broker.
func TestRemovalByConflictIsLogged(t *testing.T) {
	t.Parallel()
	r, c, log := newAuditedRig(t)
	victim, holder := master("T", "V"), master("T", "V")
	victim.id, holder.id, holder.addr = 7, 7, "127.0.0.9:1"
	c.send(holder.elected(9))
	r.dialFrom("127.0.0.2").send(victim.elected(1))
	if !slices.ContainsFunc(log.warnings(), func(line string) bool {
		return strings.Contains(line, "broker removed") && strings.Contains(line, victim.addr) && strings.Contains(line, "=127.0.0.2:")
	}) {
		t.Errorf("no line names the removed broker and the client: %q", log.warnings())
	}
}

// TestUnknownOutcomeIsLogged promises that the log names a client even if the result of its request gets lost.
func TestUnknownOutcomeIsLogged(t *testing.T) {
	t.Parallel()
	for applied, code := range map[bool]protocol.Code{true: protocol.Success, false: protocol.SystemError} {
		r, c, log := newAuditedRig(t, withoutJournal)
		r.raft.set(func(g *fakeRaft) { g.propose, g.apply = cluster.ErrUnknownOutcome, applied })
		c.send(master("T", "W").request())
		c.want(code, protocol.UnregisterBroker, master().unregister())
		for _, what := range []string{"a registration may have", "an unregistration may have"} {
			if !slices.ContainsFunc(log.since(0), func(line string) bool {
				return strings.Contains(line, what) && strings.Contains(line, "connection=127.0.0.1:")
			}) {
				t.Errorf("applied=%v: no line with %q names the client", applied, what)
			}
		}
	}
}

// TestAddressWithCommaIsRefused covers an address that the Go client would read as two, the second one for the master.
func TestAddressWithCommaIsRefused(t *testing.T) {
	t.Parallel()
	slave := master("T", "V")
	slave.id, slave.addr = 1, "a:1,0:"
	if response := newRig(t, withoutJournal).dial().send(slave.request()); response.Code == protocol.Success {
		t.Error("the registration was accepted")
	}
}

// TestRepeatedChangesCannotFillTheLog covers two hosts that change the same broker again and again.
func TestRepeatedChangesCannotFillTheLog(t *testing.T) {
	t.Parallel()
	r, first, log := newAuditedRig(t)
	second := r.dialFrom("127.0.0.2")
	const changes, most = 3000, 2000 // changes and conflicts have a limit of 1,000 each
	for i := range changes / 2 {
		b := master("T", "V")
		b.addr = "10.6.6.7:" + strconv.Itoa(1+i)
		first.register(b)
		b.cluster = "other"
		second.register(b)
	}
	if n := len(log.since(0)); n > most {
		t.Errorf("%d lines about %d changes", n, changes)
	}
}
