package nameserver

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/access"
	"namesrv/remoting/protocol"
)

// changesFrom gives a rig the flag --changes-from, and no policy.
func changesFrom(network string) func(*Config) {
	return func(c *Config) {
		c.Guard = access.NewGuard(access.Config{Policy: func() string { return "" }, ChangesFrom: []netip.Prefix{netip.MustParsePrefix(network)}})
	}
}

// codesOf says which role each request code needs. A new code must be added here.
var codesOf = map[api.AccessRole][]protocol.Code{
	api.RoleRead:          {101, 105, 106, 206, 219, 224, 304, 311, 312, 313, 901},
	api.RoleBroker:        {103, 104, 217, 322, 904, 1001, 1002, 1003, 1004, 1012, 1013},
	api.RoleBrokerOrAdmin: {1005},
	api.RoleAdmin:         {100, 102, 205, 216, 318, 319, 327, 1006, 1009, 1010, 1011},
}

// TestChangesFrom promises that clients outside the networks of --changes-from can read, but change nothing.
func TestChangesFrom(t *testing.T) {
	t.Parallel()
	r := newRig(t, changesFrom("127.0.0.1/32"))
	r.dial().register(master("t1", "t2"))
	reads := append([]protocol.Code{protocol.GetNamesrvConfig, protocol.GetControllerConfig}, codesOf[api.RoleRead]...)
	stranger := r.dialFrom("127.0.0.2")
	for _, code := range r.service.Codes() {
		if refused := stranger.call(code, fields{"clusterName": "c", "brokerName": "b"}).Code == protocol.NoPermission; refused == slices.Contains(reads, code) {
			t.Errorf("request %d: refused %v", code, refused)
		}
	}
	stranger.want(protocol.Success, protocol.GetRouteInfoByTopic, fields{"topic": "t1"})
	if len(r.service.guard.Refusals()) == 0 {
		t.Error("the refusals are not visible")
	}
}

// requestFor returns a request that would change the tables or settings, if its code can.
func requestFor(code protocol.Code, b broker) *protocol.Command {
	b.counter++
	req := b.request()
	req.Code = code
	maps.Copy(req.ExtFields, fields{"topic": "t1", "namespace": "n", "key": "k", "value": "v"})
	switch code {
	case protocol.RegisterTopicInNamesrv:
		req.Body = []byte(`{"queueDatas":[{"brokerName":"` + b.name + `","perm":4,"readQueueNums":1,"writeQueueNums":1}]}`)
	case protocol.UpdateNamesrvConfig, protocol.UpdateControllerConfig:
		req.Body = []byte("enableTopicList=true")
	}
	return req
}

// TestEachCodeWithEachRole sends every request code as every kind of caller.
func TestEachCodeWithEachRole(t *testing.T) {
	t.Parallel()
	b := master("t1", "t2")
	var keys atomic.Pointer[access.Keys]
	keys.Store(&access.Keys{"reader": "r", "broker": "b", "other": "o", "admin": "a", "removed": "x"})
	policy := `allow:
- {role: read, key: reader}
- {role: broker, key: broker, names: [` + b.name + `]}
- {role: broker, key: other, names: [other-*]}
- {role: admin, key: admin}
- {role: admin, key: removed}
- {role: admin, key: unknown}`
	r := newRig(t, func(c *Config) {
		c.Guard = access.NewGuard(access.Config{Policy: func() string { return policy }, Keys: func() access.Keys { return *keys.Load() }})
	})
	c := r.dial()
	send := func(req *protocol.Command, key, secret string) (refused bool) {
		if key != "" {
			access.Sign(req, key, secret)
		}
		state, entries := r.tables.State(), r.raft.entries()
		refused = c.send(req).Code == protocol.NoPermission
		if refused && (r.tables.State() != state || r.raft.entries() != entries) {
			t.Errorf("request %d with key %q was refused, but has changed something", req.Code, key)
		}
		return refused
	}
	if send(requestFor(protocol.PutKVConfig, b), "removed", "x") {
		t.Fatal("the key does not work before it is removed")
	}
	keys.Store(&access.Keys{"reader": "r", "broker": "b", "other": "o", "admin": "a"})
	all := slices.Sorted(slices.Values(slices.Concat(slices.Collect(maps.Values(codesOf))...)))
	if !slices.Equal(all, r.service.Codes()) {
		t.Fatalf("the codes %v have a role, and the server has %v", all, r.service.Codes())
	}
	for _, caller := range []struct {
		key, secret string
		may         []api.AccessRole
	}{
		{"", "", nil},
		{"admin", "wrong", nil},
		{"removed", "x", nil},
		{"unknown", "", nil},
		{"reader", "r", []api.AccessRole{api.RoleRead}},
		{"other", "o", []api.AccessRole{api.RoleRead, api.RoleBrokerOrAdmin}},
		{"broker", "b", []api.AccessRole{api.RoleRead, api.RoleBrokerOrAdmin, api.RoleBroker}},
		{"admin", "a", []api.AccessRole{api.RoleRead, api.RoleBrokerOrAdmin, api.RoleAdmin}},
	} {
		for role, codes := range codesOf {
			for _, code := range codes {
				send(b.request(), "broker", "b")
				if refused := send(requestFor(code, b), caller.key, caller.secret); refused == slices.Contains(caller.may, role) {
					t.Errorf("request %d with key %q and secret %q: refused %v", code, caller.key, caller.secret, refused)
				}
			}
		}
		choice := requestFor(protocol.ElectMaster, b)
		choice.ExtFields["designateElect"] = "true"
		if refused := send(choice, caller.key, caller.secret); refused == slices.Contains(caller.may, api.RoleAdmin) {
			t.Errorf("choice of a master with key %q: refused %v", caller.key, refused)
		}
	}
}

// TestStalePeerLetsNoChangeIn restarts a peer with tables from before the policy.
func TestStalePeerLetsNoChangeIn(t *testing.T) {
	t.Parallel()
	b := master("t1", "t2")
	for _, code := range []protocol.Code{protocol.PutKVConfig, protocol.RegisterBroker, protocol.UnregisterBroker, protocol.BrokerHeartbeat, protocol.UpdateNamesrvConfig} {
		r := newRig(t)
		c := r.dial()
		c.register(b)
		req := requestFor(code, b)
		if code == protocol.UpdateNamesrvConfig {
			req.Body = []byte("productEnvName=x") // a setting of this peer alone
		}
		entries := r.raft.entries()
		r.raft.set(func(g *fakeRaft) { g.confirmed, g.restored, g.confirm = false, true, cluster.ErrNoLeader })
		isForCopy := slices.Contains(codesOf[api.RoleBroker], code) // the last known policy decides about these
		if res := c.send(req); res.Code == protocol.Success && !isForCopy || r.raft.entries() != entries {
			t.Errorf("request %d succeeded without a leader", code)
		}
		r.raft.set(func(g *fakeRaft) { // the policy arrives while the request waits
			g.confirm, g.reading = nil, func() {
				g.index++
				_, _ = applyTo(g.tables, g.index, fsm.SetPolicy("allow: [{role: read}]", "").Encode(fsm.Level))
			}
		})
		if res := c.send(req); res.Code != protocol.NoPermission || r.raft.entries() != entries {
			t.Errorf("request %d: %+v, and %d new log entries", code, res, r.raft.entries()-entries)
		}
		r.raft.set(func(g *fakeRaft) { g.reading = nil })
		if err := r.service.SetPolicy(context.Background(), "", ""); err != nil || c.send(req).Code == protocol.NoPermission {
			t.Errorf("request %d is refused without a policy: %v", code, err)
		}
	}
}
