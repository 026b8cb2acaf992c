package fsm

import (
	"fmt"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// KVWrite is a new value for a KV key, and the client that has sent it.
type KVWrite struct {
	Key, Value string
	Cause      history.Cause
}

// EncodeKVBatch returns one command that stores several different keys of a KV namespace. If the tables have no room for
// all of them, the command stores none.
func EncodeKVBatch(namespace string, writes []KVWrite) []byte {
	m := &fsmpb.PutKVBatch{Namespace: namespace}
	for _, w := range writes {
		m.Keys, m.Values = append(m.Keys, w.Key), append(m.Values, w.Value)
		m.Clients, m.Hosts, m.Programs = append(m.Clients, w.Cause.Client), append(m.Hosts, w.Cause.Host), append(m.Programs, w.Cause.Program)
	}
	return encodeCommand(&fsmpb.Command{Kind: &fsmpb.Command_PutKvBatch{PutKvBatch: m}})
}

type kvBatchCommand struct{ *fsmpb.PutKVBatch }

func loadKVBatch(m *fsmpb.PutKVBatch) (command, error) {
	if n := len(m.Keys); len(m.Values) != n || len(m.Clients) != n || len(m.Hosts) != n || len(m.Programs) != n {
		return nil, fmt.Errorf("%w: batch of KV writes: %w", ErrBadCommand, errColumns)
	}
	shareRepeated(m.Hosts)
	shareRepeated(m.Programs)
	return kvBatchCommand{m}, nil
}

// shareRepeated lets equal neighbours in a list use the same memory. The history keeps these texts, so this saves
// memory and work for the garbage collector.
func shareRepeated(texts []string) {
	for i := 1; i < len(texts); i++ {
		if texts[i] == texts[i-1] {
			texts[i] = texts[i-1]
		}
	}
}

func (c kvBatchCommand) apply(s *State, _ uint64) (*State, Result) {
	d := s.edit()
	ns := d.namespace(c.Namespace)
	values := ns.values.Edit()
	for i, key := range c.Keys {
		if old, had := values.Get(key); !had || old != c.Values[i] {
			values.Put(key, c.Values[i])
		}
	}
	if values.Dirty() {
		d.kv.Put(ns.Name, &Namespace{Name: ns.Name, values: values.Commit()})
	}
	return d.commit(), Result{Code: protocol.Success, Changed: d.dirty()}
}

func (c kvBatchCommand) events(done effect) []*history.Event {
	events := make([]*history.Event, 0, len(c.Keys))
	for i, key := range c.Keys {
		if old, had := done.before.KV(c.Namespace, key); !had || old != c.Values[i] {
			e := keySetEvent(c.Namespace, key, kvValue{old, had}, kvValue{c.Values[i], true})
			e.Cause = history.Cause{Client: c.Clients[i], Host: c.Hosts[i], Program: c.Programs[i]}
			events = append(events, e)
		}
	}
	return events
}
