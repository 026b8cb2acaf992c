package restore

import (
	"context"
	"sync"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/toolkit/provision/fakebroker"
)

// soleMember is a Raft cluster of one peer, which applies each command at once.
type soleMember struct {
	store.RaftCluster
	tables *store.Tables

	mu    sync.Mutex // guards index
	index uint64
}

func (m *soleMember) Propose(_ context.Context, command []byte) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	decoded, err := m.tables.Decode(command)
	if err != nil {
		return nil, err
	}
	m.index++
	return m.tables.Apply(m.index, time.Now(), decoded), nil
}

func (*soleMember) ReadIndex(context.Context, ...string) (bool, error) { return false, nil }
func (*soleMember) IsSoleMember() bool                                 { return true }
func (*soleMember) IsIsolated() bool                                   { return false }
func (*soleMember) FeatureLevel() uint32                               { return fsm.Level }

// rig is a Restorer with real tables and fake brokers.
type rig struct {
	*Restorer
	t      *testing.T
	tables *store.Tables
}

func newRig(t *testing.T, brokers fakebroker.Network) *rig {
	tables := store.NewTables()
	data := store.New(store.Config{Tables: tables, Raft: &soleMember{tables: tables}})
	putKV := func(ctx context.Context, namespace, key, value string) error {
		_, err := data.ChangeOrFail(ctx, fsm.PutKV(namespace, key, value), nil)
		return err
	}
	return &rig{Restorer: New(Config{Store: data, PutKV: putKV, Transport: brokers}), t: t, tables: tables}
}

func (r *rig) change(commands ...fsm.Proposal) {
	r.t.Helper()
	for _, command := range commands {
		if _, err := r.store.ChangeOrFail(r.t.Context(), command, nil); err != nil {
			r.t.Error(err)
		}
	}
}

// stop removes the only broker of a group.
func (r *rig) stop(broker string) {
	r.t.Helper()
	registered := r.tables.State().Registered("C", broker, broker+":1")
	r.change(fsm.RemoveBrokers([]fsm.Removal{{Key: fsm.Key("C", broker, broker+":1"), LogIndex: registered.LogIndex}}))
}
