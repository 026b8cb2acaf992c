package fsm

import (
	"namesrv/fsm/fsmpb"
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
