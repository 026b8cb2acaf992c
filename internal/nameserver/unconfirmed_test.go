package nameserver

import (
	"context"
	"errors"
	"testing"

	"namesrv/cluster"
	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
)

// TestReadsWithoutALeader checks which reads are answered without a leader, for each value of --on-no-leader. Every
// such answer must be marked as possibly stale.
func TestReadsWithoutALeader(t *testing.T) {
	t.Parallel()
	type read = func(context.Context, *Service) error
	routes := map[string]read{
		"topics":   func(ctx context.Context, s *Service) error { _, err := s.Topics(ctx); return err },
		"brokers":  func(ctx context.Context, s *Service) error { _, err := s.Brokers(ctx); return err },
		"route":    func(ctx context.Context, s *Service) error { _, _, err := s.Route(ctx, "t1"); return err },
		"settings": func(ctx context.Context, s *Service) error { _, err := s.Settings(ctx); return err },
	}
	kv := map[string]read{
		"value":  func(ctx context.Context, s *Service) error { _, _, err := s.GetKV(ctx, "NS", "k"); return err },
		"values": func(ctx context.Context, s *Service) error { _, _, err := s.ListKV(ctx, "NS"); return err },
	}
	for _, tc := range []struct {
		mode       store.LeaderlessReads
		routes, kv bool // whether reads of routes and of KV are answered without a leader
	}{{store.ServeRoutes, true, false}, {store.ServeAll, true, true}, {store.ServeNothing, false, false}} {
		r := newRig(t, func(cfg *Config) { cfg.WithoutLeader = tc.mode })
		r.dial().register(master("t1", "t2"))
		if err := r.service.PutKV(t.Context(), "NS", "k", "v"); err != nil {
			t.Fatal(err)
		}
		check := func(reads map[string]read, leader, responded bool) {
			for name, read := range reads {
				marked := false
				err := read(store.WithUnconfirmed(t.Context(), func() { marked = true }), r.service)
				if responded && err != nil || !responded && !errors.Is(err, cluster.ErrNoLeader) {
					t.Errorf("mode %d, leader %v, %s: %v", tc.mode, leader, name, err)
				}
				if marked != (responded && !leader) {
					t.Errorf("mode %d, leader %v, %s: marked as not confirmed: %v", tc.mode, leader, name, marked)
				}
			}
		}
		check(routes, true, true)
		check(kv, true, true)
		r.raft.set(func(g *fakeRaft) { g.confirm = cluster.ErrNoLeader })
		check(routes, false, tc.routes)
		check(kv, false, tc.kv)
	}
}

// TestOrderConfigurationWithoutALeader promises that, without a leader, a route still contains the configuration of an
// ordered topic. This configuration is a KV setting, and requests for KV settings are refused without a leader.
func TestOrderConfigurationWithoutALeader(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.dial().register(master("t1", "t2"))
	if err := r.service.PutKV(t.Context(), fsm.OrderNamespace, "t1", "broker-a:4"); err != nil {
		t.Fatal(err)
	}
	before, _, err := r.service.Route(t.Context(), "t1")
	if err != nil {
		t.Fatal(err)
	}
	r.raft.set(func(g *fakeRaft) { g.confirm = cluster.ErrNoLeader })
	after, _, err := r.service.Route(t.Context(), "t1")
	if err != nil || string(after) != string(before) {
		t.Errorf("the route without a leader is %s, %v; want %s", after, err, before)
	}
	response := r.dial().send(&protocol.Command{Code: protocol.GetKVConfig, ExtFields: map[string]string{"namespace": fsm.OrderNamespace, "key": "t1"}})
	if want := "name server not ready: " + store.ErrOldKV.Error(); response.Code != protocol.SystemError || response.Remark != want {
		t.Errorf("a read of KV is answered with %d %q, want %d %q", response.Code, response.Remark, protocol.SystemError, want)
	}
}

// TestStaleResponsesHaveARemark covers the client port, where a response counts as up to date unless it has a remark.
func TestStaleResponsesHaveARemark(t *testing.T) {
	t.Parallel()
	r := newRig(t, func(cfg *Config) { cfg.WithoutLeader = store.ServeAll })
	c := r.dial()
	c.register(master("t1", "t2"))
	request := fields{"namespace": "n", "key": "k", "value": "v", "topic": "t1", "cluster": "c", "brokerName": "b"}
	c.want(protocol.Success, protocol.PutKVConfig, request)
	r.raft.set(func(g *fakeRaft) { g.confirm = cluster.ErrNoLeader })
	for code, want := range map[protocol.Code]string{
		protocol.GetRouteInfoByTopic:  remarkStale,
		protocol.GetBrokerClusterInfo: remarkStale,
		protocol.GetKVListByNamespace: remarkStale,
		protocol.GetKVConfig:          remarkStale,
		protocol.GetNamesrvConfig:     remarkStale,
		protocol.GetBrokerMemberGroup: remarkMemberGroup,
	} {
		if got := c.want(protocol.Success, code, request).Remark; got != want {
			t.Errorf("request %d has the remark %q, want %q", code, got, want)
		}
	}
}
