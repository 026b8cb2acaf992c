package fsm

import (
	"bytes"
	"cmp"
	"fmt"
	"testing"

	"namesrv/fsm/fsmpb"
	"namesrv/remoting/protocol"
)

// world is a state machine under test. It applies each command at the next log index.
type world struct {
	t      testing.TB
	f      *FSM
	index  uint64
	millis int64 // time of the next command

	level uint32 // the cluster's feature level, and the version of commands that have none
}

func newWorld(t testing.TB) *world { return newWorldAt(t, Level) }

func newWorldAt(t testing.TB, level uint32) *world { return &world{t: t, f: New(), level: level} }

func (w *world) apply(command Proposal) Result {
	w.t.Helper()
	w.index++
	command = atVersion(command, min(w.level, cmp.Or(command.message.Version, Level)))
	return w.f.Apply(w.index, w.millis, mustDecode(command).LoggedAt(w.level).(Command))
}

// atVersion returns a command as an older release has logged it.
func atVersion(p Proposal, version uint32) Proposal {
	p.message = &fsmpb.Command{Version: version, Kind: p.message.Kind}
	return p
}

// mustDecode decodes a valid command.
func mustDecode(command Proposal) Command {
	c, err := Decode(command.Encode(Level))
	if err != nil {
		panic(err)
	}
	return c
}

func (w *world) register(r *Registration) Result {
	w.t.Helper()
	return w.apply(RegisterBroker(r))
}

func (w *world) set(key, value string) {
	w.t.Helper()
	w.apply(ChangeSettings(map[string]string{key: value}))
}

func (w *world) state() *State { return w.f.State() }

// perm returns the permission of a topic on a broker, or -1 if the topic does not exist
// there.
func (w *world) perm(topic, broker string) int32 {
	if t := w.state().Topic(topic); t != nil {
		if q := t.Queue(broker); q != nil {
			return q.Perm
		}
	}
	return -1
}

// epochs returns the epochs of the queue mappings of a RocketMQ static topic. Each broker of the topic has one mapping,
// whose epoch increases with each change.
func (w *world) epochs(topic string) (epochs []int64) {
	if t := w.state().Topic(topic); t != nil {
		for _, m := range t.Mappings {
			epochs = append(epochs, m.Epoch)
		}
	}
	return epochs
}

// members returns the broker ids and addresses of a broker group, for example "0=A 1=B".
func (w *world) members(broker string) string {
	g := w.state().BrokerGroup(broker)
	if g == nil {
		return ""
	}
	var b bytes.Buffer
	for i, a := range g.Addrs {
		if i > 0 {
			b.WriteByte(' ')
		}
		fmt.Fprintf(&b, "%d=%s", a.ID, a.Addr)
	}
	return b.String()
}

func (w *world) snapshot() []byte {
	w.t.Helper()
	return snapshotOf(w.t, w.f.State(), w.index)
}

func snapshotOf(t testing.TB, s *State, index uint64) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := s.WriteSnapshot(&b, SnapshotOrigin{Index: index}); err != nil {
		t.Fatalf("WriteSnapshot: %v", err)
	}
	return b.Bytes()
}

// reg returns a registration of a 5.x broker with two topics, "t1" and "t2".
func reg(broker string, id int64, addr string, change ...func(*Registration)) *Registration {
	r := &Registration{
		Broker:       broker,
		Addr:         addr,
		Cluster:      "c",
		HAServerAddr: "ha-" + addr,
		ID:           id,
		Acting:       ActingFalse,
		DataVersion:  protocol.DataVersion{Timestamp: 1, Counter: 1},
		HasTable:     true,
		Topics:       configs("t1", "t2"),
		HasFilters:   true,
	}
	for _, c := range change {
		c(r)
	}
	return r
}

func configs(names ...string) []protocol.TopicConfig {
	var list []protocol.TopicConfig
	for _, n := range names {
		list = append(list, protocol.TopicConfig{Name: n, ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6})
	}
	return list
}

func topics(names ...string) func(*Registration) {
	return func(r *Registration) { r.Topics = configs(names...) }
}

func perms(perm int32) func(*Registration) {
	return func(r *Registration) {
		for i := range r.Topics {
			r.Topics[i].Perm = perm
		}
	}
}

func version(state, timestamp, counter int64) func(*Registration) {
	return func(r *Registration) {
		r.DataVersion = protocol.DataVersion{StateVersion: state, Timestamp: timestamp, Counter: counter}
	}
}

func cluster(name string) func(*Registration) { return func(r *Registration) { r.Cluster = name } }

func acting(a ActingMaster) func(*Registration) { return func(r *Registration) { r.Acting = a } }

func filters(list ...string) func(*Registration) { return func(r *Registration) { r.Filters = list } }

func mapping(topic, broker string, epoch int64) protocol.QueueMapping {
	return protocol.QueueMapping{
		Topic: topic, Scope: "__global__", TotalQueues: 2, BrokerName: broker, Epoch: epoch,
		CurrIDs: []protocol.IDPair{{Logic: 0, Phys: 0}, {Logic: 1, Phys: 3}},
	}
}

func mappings(list ...protocol.QueueMapping) func(*Registration) {
	return func(r *Registration) { r.Mappings = list }
}

// registrationOf returns the stored registration of the broker that has sent the registration r, or nil if the broker
// is not registered.
func (w *world) registrationOf(r *Registration) *RegisteredBroker {
	return w.state().Registered(r.Cluster, r.Broker, r.Addr)
}

// removal returns a [Removal] for the stored registration of the broker that has sent the registration r.
func (w *world) removal(r *Registration) Removal {
	return Removal{Key: Key(r.Cluster, r.Broker, r.Addr), LogIndex: w.registrationOf(r).LogIndex}
}

func (w *world) remove(r *Registration) Result {
	w.t.Helper()
	return w.apply(RemoveBrokers([]Removal{w.removal(r)}))
}

// encodePutNullKV returns a PutKV command without a value, which deletes the key and creates
// the namespace.
func encodePutNullKV(namespace, key string) Proposal {
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_PutKv{PutKv: &fsmpb.PutKV{Namespace: namespace, Key: key}}})
}
