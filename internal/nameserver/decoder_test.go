package nameserver

import (
	"errors"
	"strconv"
	"strings"
	"sync"
	"testing"

	"namesrv/fsm"
	"namesrv/internal/nameserver/register"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/settings"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// TestDefaultsOfLimits promises that the settings in the replicated tables have the default values that package
// settings defines. The exception is maxTableBytes, which a new cluster stores with its first command.
func TestDefaultsOfLimits(t *testing.T) {
	t.Parallel()
	for _, name := range fsm.SettingKeys() {
		have, _ := fsm.DefaultSettings().Get(name)
		if key, known := settings.Lookup(name); !known || key.Default != have && name != settings.MaxTableBytes {
			t.Errorf("%s is %s in the tables, %q in the settings", name, have, key.Default)
		}
	}
}

func TestLimitsAreSettings(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	set := func(text string) *protocol.Command { return c.call(protocol.UpdateNamesrvConfig, nil, []byte(text)...) }
	for _, text := range []string{"maxTableBytes=1099511627776", "maxTopicsPerRegistration=1000"} {
		if res := set(text); res.Code != protocol.NoPermission {
			t.Errorf("%s over the client port: %d %q", text, res.Code, res.Remark)
		}
	}
	if err := r.service.SetSettings(t.Context(), map[string]string{"maxTableBytes": "5"}); !errors.Is(err, store.ErrRefused) || !strings.Contains(err.Error(), "maxTableBytes is 5: it must be from") {
		t.Errorf("a limit that cannot work: %v", err)
	}
	res := set(strings.Repeat("x", maxChanges+1))
	if res.Code != protocol.SystemError || !strings.Contains(res.Remark, "limit 65536): send them in several") {
		t.Errorf("a very long change: %d %q", res.Code, res.Remark)
	}
	for _, limit := range []string{"268435456", "314572800"} { // the defaults of old and of new clusters
		if err := r.service.SetSettings(t.Context(), map[string]string{"maxTableBytes": limit}); err != nil {
			t.Fatal(err)
		}
		if body := string(c.want(protocol.Success, protocol.GetNamesrvConfig, nil).Body); strings.Contains(body, "maxTableBytes") {
			t.Errorf("with %s, tools are shown a setting that the stock server does not have", limit)
		}
	}
	if err := r.service.SetSettings(t.Context(), map[string]string{"maxTopicsPerRegistration": "1000", "maxTableBytes": "1048576"}); err != nil {
		t.Fatal(err)
	}
	if one := shownOf(t, r.service, "maxTableBytes"); one.Value != "1048576" || !one.Shared {
		t.Errorf("%+v", one)
	}
	if res := c.send(master(manyTopics(1001)...).request()); !strings.Contains(res.Remark, "more than 1000 topics") {
		t.Errorf("too many topics: %d %q", res.Code, res.Remark)
	}
}

// TestFullServerKeepsItsBrokers promises that registered brokers can renew their registration when the tables have reached
// their memory limit, even over a new connection. New brokers get an error with the reason.
func TestFullServerKeepsItsBrokers(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	known := master("t1", "t2")
	r.dial().register(known)
	if _, err := applyTo(r.tables, 100, fsm.ChangeSettings(map[string]string{"maxTableBytes": "1"}).Encode(fsm.Level)); err != nil {
		t.Fatal(err)
	}
	r.dial().register(known)
	changed := known
	changed.counter++
	r.dial().register(changed)
	rival := master("t1", "t2")
	rival.name, rival.addr = "other", "10.0.0.2:10911"
	before := r.raft.entries()
	if res := r.dial().send(rival.request()); res.Code != protocol.SystemError || !strings.Contains(res.Remark, "raise maxTableBytes") {
		t.Errorf("a new broker: %d %q", res.Code, res.Remark)
	}
	if n := r.raft.entries() - before; n != 0 {
		t.Errorf("the refused broker has caused %d log entries", n)
	}
}

// TestRegistrationsWaitForMemory promises that any number of registrations wait while others use the memory for decoding,
// and are then all served. A repeated registration needs no memory, not even the first time.
func TestRegistrationsWaitForMemory(t *testing.T) {
	t.Parallel()
	const fleet = 100
	r := newRig(t)
	r.serveWith(t, Pools{Routes: r.pools.Routes, Lists: r.pools.Lists, Default: remoting.NewPool("default", 2*fleet, 1000)})
	known, c := master("t1", "t2"), r.dial()
	c.register(known)
	free := fill(r.service.registrations.Decoder.Small, register.MaxSmallDecoded)
	var brokers sync.WaitGroup
	for i := range fleet {
		b, c := master("t1", "t2"), r.dial()
		b.name = strconv.Itoa(i)
		brokers.Go(func() {
			if res, err := c.InvokeSync(t.Context(), r.addr, b.request()); err != nil || res.Code != protocol.Success {
				t.Errorf("broker %s: %v, %v", b.name, res, err)
			}
		})
	}
	r.eventually("all brokers have arrived", func() bool { return r.raft.locked(func() bool { return len(r.raft.seen) > fleet }) })
	c.register(known)
	if n := r.tables.State().Counts().Brokers; n != 1 {
		t.Errorf("%d brokers are registered without memory", n)
	}
	free()
	brokers.Wait()
	c.want(protocol.SystemError, protocol.RegisterBroker, known.unregister(), []byte("{broken")...)
	if !r.service.registrations.Decoder.Small.TryAcquire(register.MaxSmallDecoded) {
		t.Error("answered registrations still hold memory")
	}
}

// TestSmallRegistrationsOvertakeLargeOnes promises that a new master and a new topic do not wait while large registrations
// use all their memory, even if the broker has many topics in the tables.
func TestSmallRegistrationsOvertakeLargeOnes(t *testing.T) {
	r := newRig(t)
	large := master(manyTopics(register.MaxSmallRegistration/register.StoredTopicBytes + 1)...)
	r.dial().register(large)
	var waiting sync.WaitGroup
	defer waiting.Wait()
	defer fill(r.service.registrations.Decoder.Large, register.MaxDecoded)()
	another, c := master(manyTopics(2000)...), r.dial()
	another.name = "another"
	waiting.Go(func() {
		if res, err := c.InvokeSync(t.Context(), r.addr, another.request()); err != nil || res.Code != protocol.Success {
			t.Errorf("the large registration: %v, %v", res, err)
		}
	})
	r.eventually("the large one has arrived", func() bool { return r.raft.locked(func() bool { return len(r.raft.seen) == 2 }) })

	update, elected := master("new"), master("t1", "t2")
	update.counter++
	elected.name = "elected"
	r.dial().register(update)
	r.dial().register(elected)
	if state := r.tables.State(); state.Topic("new") == nil || state.BrokerGroup("elected") == nil || state.BrokerGroup("another") != nil {
		t.Error("the small registrations, and only these, must be in the tables")
	}
}
