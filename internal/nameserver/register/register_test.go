package register

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/fsm"
	"namesrv/internal/nameserver/controller"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// knownGroup is a cluster whose read index always succeeds.
type knownGroup struct{ store.RaftCluster }

func (knownGroup) ReadIndex(context.Context, ...string) (bool, error) { return true, nil }

func TestBusyIsNotRefused(t *testing.T) {
	h := NewHandlers(store.New(store.Config{Tables: store.NewTables(), Raft: knownGroup{}}), nil, nil, nil, nil)
	h.Decoder.Small.TryAcquire(MaxSmallDecoded)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := h.registerBroker(ctx, &registration{req: &protocol.Command{Body: []byte("{}")}})
	if !errors.Is(err, reply.ErrBusy) || errors.As(err, new(invalidBody)) {
		t.Errorf("%v, want errBusy, which is no mistake of the broker", err)
	}
}

// slowRaft is a cluster in which another peer is faster: it logs the same command just before each of the first
// commands of this peer.
type slowRaft struct {
	store.RaftCluster
	tables     *store.Tables
	logged     [][]byte
	superseded int  // number of commands that the other peer still logs first
	mustLog    bool // the leader does not renew the broker's deadline
}

func (r *slowRaft) ReadIndex(context.Context, ...string) (bool, error) { return r.mustLog, nil }

func (r *slowRaft) Applied() uint64 { return uint64(len(r.logged)) }

func (r *slowRaft) FeatureLevel() uint32 { return fsm.Level }

func (r *slowRaft) apply(command []byte) ([]byte, error) {
	c, err := r.tables.Decode(command)
	if err != nil {
		return nil, err
	}
	r.logged = append(r.logged, command)
	return r.tables.Apply(r.Applied(), time.Now(), c), nil
}

func (r *slowRaft) Propose(_ context.Context, command []byte) ([]byte, error) {
	if r.superseded--; r.superseded >= 0 {
		_, _ = r.apply(command)
	}
	return r.apply(command)
}

// TestRegistrationAtSeveralPeers promises that a registration which needs an entry of its own gets one if other peers
// log their copies first, and that the complete topic table is logged only after two failed attempts.
func TestRegistrationAtSeveralPeers(t *testing.T) {
	for superseded, wantAll := range []bool{false, false, true} {
		g := &slowRaft{tables: store.NewTables()}
		h := NewHandlers(store.New(store.Config{Tables: g.tables, Raft: g}), nil, nil, nil, nil)
		r := &fsm.Registration{Cluster: "c", Broker: "b", Addr: "a:1", HasTable: true, Topics: []protocol.TopicConfig{{Name: "unchanged"}}}
		for _, topic := range []string{"first", "second"} {
			r.Topics = append(r.Topics, protocol.TopicConfig{Name: topic})
			if res, err := h.proposeRegistration(t.Context(), r, func() bool { return false }, nil); err != nil || res.Code != protocol.Success {
				t.Fatalf("overtaken %d times: %+v, %v", superseded, res, err)
			}
			g.superseded = superseded
		}
		if all := strings.Contains(string(g.logged[len(g.logged)-1]), "unchanged"); all != wantAll {
			t.Errorf("overtaken %d times: complete table logged: %t, want %t", superseded, all, wantAll)
		}
	}
}

// TestSupersededRegistration checks that a peer logs a registration again only if the leader has not renewed the broker
// in this attempt. A renewal in an earlier attempt does not count, because it came from another leader.
func TestSupersededRegistration(t *testing.T) {
	for mustLog, wantEntries := range map[bool]int{false: 3, true: 4} {
		g := &slowRaft{tables: store.NewTables(), superseded: 1, mustLog: mustLog}
		s := store.New(store.Config{Tables: g.tables, Raft: g})
		h := NewHandlers(s, nil, nil, &controller.Handlers{Store: s}, hclog.NewNullLogger())
		known := &fsm.Registration{Cluster: "c", Broker: "b", Addr: "a:1", HasTable: true,
			Topics: []protocol.TopicConfig{{Name: "old", ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6}, {Name: "other"}}}
		if _, err := g.apply(fsm.RegisterBroker(known).Encode(fsm.Level)); err != nil {
			t.Fatal(err)
		}
		topics := []string{"old", "new"}
		sent := rocketmq.Registration{Cluster: "c", Broker: "b", Addr: "a:1", Counter: 1, Topics: topics}.Frame()
		r := &registration{
			req:  &protocol.Command{Version: protocol.V5_0_0, ExtFields: sent.Fields, Body: sent.Body},
			who:  brokerID{cluster: "c", broker: "b", addr: "a:1"},
			from: new(remoting.Conn), confirmed: time.Now(),
		}
		if outcome, err := h.registerBroker(t.Context(), r); err != nil || outcome.Refused != "" {
			t.Fatalf("mustLog %t: %+v, %v", mustLog, outcome, err)
		}
		if len(g.logged) != wantEntries || h.State().Topic("new") == nil {
			t.Errorf("mustLog %t: %d log entries, want %d and the new topic", mustLog, len(g.logged), wantEntries)
		}
	}
}
