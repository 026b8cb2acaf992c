package nameserver

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/fsm"
	"namesrv/internal/settings"
	"namesrv/remoting/protocol"
)

// TestDefaultsOfLimits promises that the settings in the replicated tables of a new cluster have the default values
// that package settings defines.
func TestDefaultsOfLimits(t *testing.T) {
	for _, name := range fsm.OptionKeys() {
		have, _ := fsm.DefaultOptions().Get(name)
		if key, known := settings.Lookup(name); !known || key.Default != have {
			t.Errorf("%s is %s in the tables, %q in the settings", name, have, key.Default)
		}
	}
}

// TestLargeRegistrationsTakeTurns promises that large registrations are decoded one after another, and that small
// ones do not wait for them.
func TestLargeRegistrationsTakeTurns(t *testing.T) {
	d := newRegistrationDecoder(NewTables())
	large, small := master(manyTopics(50_000)...), master("t1", "t2")
	decode := func(b broker, limit time.Duration) (func(), error) {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		reg, release, err := d.decode(ctx, b.request(), brokerID{})
		if err == nil && len(reg.Topics) != len(b.topics) {
			t.Errorf("%d topics of %d", len(reg.Topics), len(b.topics))
		}
		return release, err
	}
	first, err := decode(large, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := decode(large, 10*time.Millisecond); !errors.Is(err, errBusy) {
		t.Errorf("a second large one beside the first: %v", err)
	}
	if _, err := decode(small, 0); err != nil {
		t.Errorf("a small one beside the first: %v", err)
	}
	first()
	if release, err := decode(large, time.Minute); err != nil {
		t.Errorf("a large one after the first: %v", err)
	} else {
		release()
	}
}

// TestFewRegistrationsWait promises that a registration is refused immediately if many others of similar size wait
// already.
func TestFewRegistrationsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		size := newLimiter(1)
		release, err := size.acquire(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		var got atomic.Int32
		for range maxWaiting {
			go func() {
				if release, err := size.acquire(t.Context()); err == nil {
					got.Add(1)
					release()
				}
			}()
		}
		synctest.Wait()
		if _, err := size.acquire(t.Context()); !errors.Is(err, errBusy) {
			t.Errorf("one more than may wait: %v", err)
		}
		release()
		synctest.Wait()
		if got.Load() != maxWaiting {
			t.Errorf("%d of %d got their turn", got.Load(), maxWaiting)
		}
	})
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
	if err := r.service.SetSettings(t.Context(), map[string]string{"maxTableBytes": "5"}); !errors.Is(err, ErrRefused) || !strings.Contains(err.Error(), "maxTableBytes is 5: it must be from") {
		t.Errorf("a limit that cannot work: %v", err)
	}
	if res := set(strings.Repeat("x", maxChanges+1)); res.Code != protocol.SystemError {
		t.Errorf("a very long change: %d %q", res.Code, res.Remark)
	}
	if body := string(c.want(protocol.Success, protocol.GetNamesrvConfig, nil).Body); strings.Contains(body, "maxTableBytes") {
		t.Error("tools are shown a setting that the stock server does not have")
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
	r := newRig(t)
	known := master("t1", "t2")
	r.dial().register(known)
	if _, err := applyTo(r.tables, 100, fsm.EncodeSetOptions(map[string]string{"maxTableBytes": "1"})); err != nil {
		t.Fatal(err)
	}
	r.dial().register(known)
	changed := known
	changed.counter++
	r.dial().register(changed)
	rival := master("t1", "t2")
	rival.name, rival.addr = "other", "10.0.0.2:10911"
	if res := r.dial().send(rival.request()); res.Code != protocol.SystemError || !strings.Contains(res.Remark, "raise maxTableBytes") {
		t.Errorf("a new broker: %d %q", res.Code, res.Remark)
	}
}

// TestRepeatedRegistrationFreesItsSlot promises that a large registration counts towards the limit of concurrently
// decoded registrations only until it is answered. This must also hold for a repeated registration, which the server
// usually does not decode again.
func TestRepeatedRegistrationFreesItsSlot(t *testing.T) {
	r := newRig(t)
	known, conn := master(manyTopics(1000)...), r.dial()
	slave := known
	slave.id, slave.addr, slave.topics = 1, "10.0.0.2:10911", []string{"t1", "t2"}
	for range 3 {
		conn.register(known)
	}
	r.dial().register(slave)
	conn.register(known)
	for _, size := range r.service.decoder.sizes {
		if len(size.slots) > 0 {
			t.Errorf("%d registrations of up to %d bytes still count as being decoded", len(size.slots), size.bytes)
		}
	}
}

// TestCompressedRegistrationsWaitForACore promises that small compressed bodies cannot occupy the CPUs with hundreds of
// workers, and that uncompressed ones do not wait for them.
func TestCompressedRegistrationsWaitForACore(t *testing.T) {
	d := newRegistrationDecoder(NewTables())
	for range cap(d.inflating.slots) {
		d.inflating.slots <- struct{}{}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for body, waits := range map[string]bool{"": false, "{}": false, "\x78\x9c": true} {
		req := master().request()
		req.Body = []byte(body)
		if _, _, err := d.decode(ctx, req, brokerID{}); errors.Is(err, errBusy) != waits {
			t.Errorf("body %q: %v", body, err)
		}
	}
}
