package fsm

import (
	"fmt"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/history"
	"namesrv/fsm/table"
	"namesrv/remoting/protocol"
)

// DrainNamespace is the KV namespace whose keys are the names of drained brokers. Producers avoid these brokers, see
// [State.IsDrained].
const DrainNamespace = "DRAINED_BROKERS"

// OrderNamespace is the KV namespace with the order configurations of topics, which are part of their routes.
const OrderNamespace = "ORDER_TOPIC_CONFIG"

// IsDrained reports whether an administrator has drained a broker, so that producers avoid it. Routes then show all
// queues of the broker without write permission, even if the topic table contains this permission.
func (s *State) IsDrained(broker string) bool {
	_, drained := s.KV(DrainNamespace, broker)
	return drained
}

// apply handles request code 100, which stores a KV entry. If the value is nil, the command deletes the key, but still
// creates the namespace. The Apache name server stores null instead, which its clients cannot tell from a missing key.
func (c putKVCommand) apply(s *State, _ uint64) (*State, Result) {
	d := s.edit()
	d.putKV(c.Namespace, c.Key, c.Value)
	return d.commit(), Result{Code: protocol.Success, Changed: d.dirty()}
}

// apply handles request code 102, which deletes a KV entry. If the namespace does not exist, nothing changes.
func (c deleteKVCommand) apply(s *State, index uint64) (*State, Result) {
	if s.Namespace(c.Namespace) == nil {
		return s, Result{Code: protocol.Success}
	}
	return putKVCommand{&fsmpb.PutKV{Namespace: c.Namespace, Key: c.Key}}.apply(s, index)
}

func (d *draft) putKV(namespace, key string, value *string) {
	ns := d.namespace(namespace)
	old, had := ns.Get(key)
	values := ns.values.Edit()
	switch {
	case value == nil && had:
		values.Delete(key)
	case value != nil && (!had || old != *value):
		values.Put(key, *value)
	default:
		return
	}
	d.kv.Put(ns.Name, &Namespace{Name: ns.Name, values: values.Commit()}) // with the name from the command as key, the table would hold two copies
}

// namespace returns a KV namespace, and creates it if it is missing.
func (d *draft) namespace(name string) *Namespace {
	ns, ok := d.kv.Get(name)
	if !ok {
		ns = &Namespace{Name: name, values: table.New(sizeOfValue)}
		d.kv.Put(name, ns)
	}
	return ns
}

// KVWrite is a new value for a KV key, and the client that has sent it.
type KVWrite struct {
	Key, Value string
	Cause      history.Cause
}

// PutKVBatch returns one command that stores several different keys of a KV namespace. If the tables have no room for
// all of them, the command stores none.
func PutKVBatch(namespace string, writes []KVWrite) Proposal {
	m := &fsmpb.PutKVBatch{Namespace: namespace}
	for _, w := range writes {
		m.Keys, m.Values = append(m.Keys, w.Key), append(m.Values, w.Value)
		m.Clients, m.Hosts, m.Programs = append(m.Clients, w.Cause.Client), append(m.Hosts, w.Cause.Host), append(m.Programs, w.Cause.Program)
	}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_PutKvBatch{PutKvBatch: m}})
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
