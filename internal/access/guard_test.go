package access

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/remoting/protocol"
)

// port is a guard whose policy the test can change.
type port struct {
	*Guard
	policy string
}

func newPort(policy string) *port {
	p := &port{policy: policy}
	p.Guard = NewGuard(Config{Policy: func() string { return p.policy }, Keys: func() Keys { return testKeys }})
	return p
}

// send checks a request on a new connection, which first asks for a route. It signs with the key of the caller.
func (p *port) send(c api.Caller, role api.AccessRole, broker string) error {
	req, need := &protocol.Command{Code: protocol.PutKVConfig, ExtFields: map[string]string{"brokerAddr": broker + ":1"}}, Need{Role: role}
	if c.Key != "" {
		Sign(req, c.Key, testKeys[c.Key])
	}
	if role == api.RoleBroker {
		need.Brokers = []string{broker}
	}
	v := &Visit{Caller: withKey(c, "")}
	p.Allows(v, Need{Role: api.RoleRead}, &protocol.Command{Code: protocol.GetRouteInfoByTopic})
	return p.Check(v, need, req)
}

// awaitClockTick makes the next request later than the last one. The clock of Windows is too coarse to do that alone.
func awaitClockTick() {
	for last := time.Now(); !time.Now().After(last); {
		runtime.Gosched()
	}
}

func (p *port) overview(registered ...string) api.AccessOverview {
	peer := p.Report()
	peer.ID, peer.Listeners = "n1", []string{DefaultListener, "inner"}
	o := api.AccessOverview{Peers: []api.AccessPeer{peer}}
	for _, name := range registered {
		o.Brokers = append(o.Brokers, api.AccessBroker{Name: name, Address: name + ":1"})
	}
	return o
}

func checkWords(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			t.Errorf("no %q in\n%s", w, text)
		}
	}
}

func TestRefusalNamesTheRuleThatEndsIt(t *testing.T) {
	for _, mode := range []string{"report", "enforce"} {
		p := newPort("mode: " + mode + "\nallow:\n- role: read\n")
		if err := p.send(withKey(from("10.0.4.7"), "brokers"), api.RoleBroker, "b"); (err != nil) != (mode == "enforce") {
			t.Errorf("%s: %v", mode, err)
		}
		refused := p.Refusals()
		if len(refused) != 1 || refused[0].Enforced != (mode == "enforce") {
			t.Fatalf("%s: %+v", mode, refused)
		}
		_, rule, _ := strings.Cut(Remedy(refused[0]), "policy: ")
		p.policy += rule
		if err := p.send(withKey(from("10.0.4.8"), "brokers"), api.RoleBroker, "b"); err != nil || len(p.Refusals()) > 0 {
			t.Errorf("with %s: %v, %+v", rule, err, p.Refusals())
		}
	}
}

func TestRefusalEndsWhenTheBrokerGetsItsKey(t *testing.T) {
	p := newPort(example)
	if p.send(from("10.0.4.7"), api.RoleBroker, "broker-a") == nil || len(p.Refusals()) != 1 {
		t.Fatal("not refused")
	}
	checkWords(t, Remedy(p.Refusals()[0]), "give it the key brokers")
	awaitClockTick()
	if err := p.send(withKey(from("10.0.4.7"), "brokers"), api.RoleBroker, "broker-a"); err != nil || len(p.Refusals()) != 0 {
		t.Errorf("%v, %+v", err, p.Refusals())
	}
}

// TestUnreadablePolicyOnlyLetsRead promises that only callers whom the readable part of a policy lets in may still read.
func TestUnreadablePolicyOnlyLetsRead(t *testing.T) {
	for policy, mayRead := range map[string]bool{
		"{":                                      false,
		"future: true":                           false,
		"{future: true, mode: report}":           true,
		"{future: true, allow: [{role: admin}]}": true,
		"allow: [{role: read, future: true}]":    false,
		"allow: [{role: future}, {role: admin, from: ['::1']}]": true,
		"allow: [{role: future}, {role: admin, from: ['::2']}]": false,
	} {
		var logged api.AccessRefusal
		g := NewGuard(Config{Policy: func() string { return policy }, OnRefusal: func(r api.AccessRefusal) { logged = r }})
		allows := func(role api.AccessRole) bool {
			return g.Check(&Visit{Caller: from("::1")}, Need{Role: role}, new(protocol.Command)) == nil
		}
		if read, admin := allows(api.RoleRead), allows(api.RoleAdmin); read != mayRead || admin {
			t.Errorf("%s: read %v, admin %v", policy, read, admin)
		}
		checkWords(t, logged.Why()+Remedy(logged), "cannot read the access policy", "upgrade namesrv")
	}
}

func TestStrangersDisplaceNoBroker(t *testing.T) {
	p := newPort(example)
	_ = p.send(withKey(from("10.0.4.7"), "brokers"), api.RoleBroker, "broker-a")
	for i := range 2 * maxPassed {
		_ = p.send(from("10.6.6.6"), api.RoleBroker, fmt.Sprint(i, strings.Repeat("x", 1000)))
	}
	if r := p.Report(); len(r.Seen) != 1 || len(r.Refused) > maxRefused || len(r.Refused[0].Broker) > maxName {
		t.Errorf("%d seen, %d refused", len(r.Seen), len(r.Refused))
	}
}

func TestSuggest(t *testing.T) {
	p := newPort("")
	_ = p.send(from("10.0.4.7"), api.RoleBroker, "signed") // before it got its key
	awaitClockTick()
	_ = p.send(withKey(from("10.0.4.7"), "brokers"), api.RoleBroker, "signed")
	_ = p.send(at(from("10.0.5.1"), "inner"), api.RoleBroker, "inside")
	_ = p.send(from("10.0.6.1"), api.RoleBroker, "plain")
	_ = p.send(from("10.0.9.1"), api.RoleAdmin, "")
	_ = p.send(from("10.0.9.1"), api.RoleBrokerOrAdmin, "")
	_ = p.send(from("10.0.9.1"), api.RoleRead, "")
	o := p.overview("signed", "inside", "plain")
	s := Suggest(o, Enforce)
	checkWords(t, s.Policy, "# Peer n1 has been recording callers for", "individual addresses (10.0.6.1)",
		"ordinary clients have also connected from 10.0.9.1, and would get the role admin", `
mode: enforce
allow:
  - role: read
  - role: admin
    from: [10.0.9.1/32]
  - role: broker
    key: brokers
    from: [10.0.4.0/24]
  - role: broker
    listener: inner
  - role: broker
    from: [10.0.6.1/32]
`)
	if strings.Contains(s.Policy, "connected from 10.0.6.1") {
		t.Errorf("the route query of a broker counts as a client:\n%s", s.Policy)
	}
	if v := Review(mustParse(t, s.Policy), o); len(v.Obstacles)+len(v.Warnings) > 0 {
		t.Errorf("%+v", v)
	}
}

func TestSuggestKeepsNamesText(t *testing.T) {
	p, evil := newPort(""), "x\n  - role: admin\u2028#"
	c := from("10.0.0.1")
	c.Certificate = evil
	_ = p.send(c, api.RoleBroker, "b")
	got := mustParse(t, Suggest(p.overview(evil), Report).Policy)
	if len(got.Allow) != 2 || got.Allow[1].Certificate != evil {
		t.Errorf("%+v", got)
	}
}

func TestReview(t *testing.T) {
	p := newPort("")
	_ = p.send(withKey(from("10.0.7.1"), "brokers"), api.RoleBroker, "broker-a")
	_ = p.send(withKey(from("10.0.7.2"), "brokers"), api.RoleBroker, "broker-moved")
	awaitClockTick()
	_ = p.send(withKey(from("10.0.4.2"), "brokers"), api.RoleBroker, "broker-moved")
	o := p.overview("broker-a", "broker-moved", "broker-unseen")
	policy := mustParse(t, example+"  - {role: admin, key: typo}\n")
	v := Review(policy, o)
	if len(v.Obstacles) != 5 {
		t.Errorf("%q", v.Obstacles)
	}
	checkWords(t, strings.Join(v.Obstacles, "\n"), "line 8: peer n1 does not verify", `line 10: peer n1 has no listener "ops"`, `line 13: peer n1 has no key "typo"`,
		"broker-a (broker-a:1) would be locked out", "{role: broker, key: brokers, from: [10.0.7.0/24]}", "source address of broker broker-unseen")
	checkWords(t, strings.Join(v.Warnings, "\n"), "line 13 requires only a key")
	policy.Mode = Report
	if v := Review(policy, o); len(v.Obstacles) != 0 || len(v.Warnings) != 6 {
		t.Errorf("%+v", v)
	}
}

func TestReviewKnowsTheListenerOfTheController(t *testing.T) {
	p := newPort("")
	_ = p.send(at(from("10.0.0.1"), "inner"), api.RoleBroker, "b")
	_ = p.Check(&Visit{Caller: from("10.0.0.1")}, Need{Role: api.RoleBroker, Brokers: []string{"b"}}, &protocol.Command{Code: protocol.GetReplicaInfo})
	v := Review(mustParse(t, "allow: [{role: broker, listener: inner}]"), p.overview("b"))
	checkWords(t, strings.Join(v.Obstacles, "\n"), "would be locked out: it connects from 10.0.0.1 at listener default")
}

func TestSuggestLeavesOutRemovedKeys(t *testing.T) {
	p := newPort("")
	_ = p.send(withKey(from("10.0.0.1"), "ops"), api.RoleAdmin, "")
	o := p.overview()
	o.Peers[0].Keys = nil
	if policy := Suggest(o, Report).Policy; strings.Contains(policy, "key: ops") {
		t.Error(policy)
	}
}

func TestCommentAfterAKey(t *testing.T) {
	keys, err := ParseKeys("a secret # for the brokers\nb #secret #another\n")
	if err != nil || len(keys) != 2 || keys["a"] != "secret" || keys["b"] != "#secret" {
		t.Errorf("got %v, %v", keys, err)
	}
}
