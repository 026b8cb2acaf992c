package format1

import (
	"bytes"
	"hash/crc32"
	"maps"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"

	"namesrv/fsm"
	"namesrv/fsm/fsmpb"
)

// asFormat2 returns the tables as a snapshot of format 2. Settings that format 1 lacks are taken from defaults. If the
// tables are near one of these limits or above it, the snapshot raises that limit, so that brokers can still register.
func (t *tables) asFormat2(from fsm.SnapshotOrigin, defaults fsm.ClusterSettings) ([]byte, error) {
	options := defaults.Stored()
	proto.Merge(options, t.options)
	withRoom := func(used int64) int64 { return used + used/4 }
	most := 0
	for name, g := range t.groups {
		most = max(most, len(g.queues)+len(t.mappings[name]))
	}
	options.MaxTopicsPerRegistration = new(max(defaults.MaxTopicsPerRegistration, withRoom(int64(most))))
	data, err := t.encode(from, options)
	if err != nil {
		return nil, err
	}
	state, _, err := fsm.ReadBackup(data, math.MaxInt64) // also proves that the result can be read
	if err != nil || withRoom(state.Bytes()) <= defaults.MaxTableBytes {
		return data, err
	}
	options.MaxTableBytes = new(withRoom(state.Bytes()))
	return t.encode(from, options)
}

// encoder writes the messages of a snapshot. After the first error it writes nothing more.
type encoder struct {
	bytes.Buffer
	err error
}

func (e *encoder) add(m proto.Message) {
	if e.err == nil {
		_, e.err = protodelim.MarshalTo(e, m)
	}
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func (t *tables) encode(from fsm.SnapshotOrigin, options *fsmpb.Options) ([]byte, error) {
	e := new(encoder)
	e.add(&fsmpb.Header{Kind: "namesrv tables", Version: 1, Cluster: from.Cluster, Index: from.Index, Saved: from.Saved, Program: from.Program})
	e.add(&fsmpb.Record{Kind: &fsmpb.Record_Meta{Meta: &fsmpb.Meta{Initialized: t.initialized, Options: options}}})
	t.encodeBrokers(e, from.Index)
	t.encodeTopics(e)
	for _, name := range sortedKeys(t.kv) {
		e.add(&fsmpb.Record{Kind: &fsmpb.Record_Namespace{Namespace: name}})
		for _, key := range sortedKeys(t.kv[name]) {
			e.add(&fsmpb.Record{Kind: &fsmpb.Record_Value{Value: &fsmpb.Pair{Key: key, Value: t.kv[name][key]}}})
		}
	}
	e.add(&fsmpb.Record{Kind: &fsmpb.Record_Checksum{Checksum: crc32.Checksum(e.Bytes(), castagnoli)}})
	return e.Bytes(), e.err
}

func (t *tables) encodeBrokers(e *encoder, index uint64) {
	brokers := make(map[string]*fsmpb.RegisteredBroker, len(t.registered))
	for _, name := range sortedKeys(t.groups) {
		g := t.groups[name]
		m := &fsmpb.Broker{Name: name, Cluster: g.cluster, Zone: g.zone, Acting: g.acting, Changed: index, Host: fsm.UnknownHost}
		m.Ids = slices.Sorted(maps.Keys(g.members))
		for _, id := range m.Ids {
			l := g.members[id]
			m.Addrs = append(m.Addrs, l.Addr)
			brokers[fsm.Key(l.Cluster, name, l.Addr)] = &fsmpb.RegisteredBroker{
				Cluster: l.Cluster, Addr: l.Addr, Broker: name, Id: id, Registered: l.Registered, TimeoutMillis: l.TimeoutMillis,
				DataVersion: l.DataVersion, HaServerAddr: l.HaServerAddr, Filters: l.Filters, Host: fsm.UnknownHost,
			}
		}
		e.add(&fsmpb.Record{Kind: &fsmpb.Record_Broker{Broker: m}})
	}
	for _, k := range sortedKeys(brokers) {
		e.add(&fsmpb.Record{Kind: &fsmpb.Record_RegisteredBroker{RegisteredBroker: brokers[k]}})
	}
}

// encodeTopics leaves out static mappings that name a broker which does not exist, because format 2 cannot store them.
func (t *tables) encodeTopics(e *encoder) {
	names := sortedKeys(t.groups)
	brokersOf := make(map[string][]uint32) // ascending positions of the groups that have queues or a mapping, by topic
	for position, name := range names {
		for topic := range t.groups[name].queues {
			brokersOf[topic] = append(brokersOf[topic], uint32(position))
		}
		for topic := range t.mappings[name] {
			brokersOf[topic] = append(brokersOf[topic], uint32(position))
		}
	}
	for _, topic := range sortedKeys(brokersOf) {
		rows := new(fsmpb.Queues)
		m := &fsmpb.Topic{Name: topic, Queues: rows, Declared: rows}
		for _, position := range slices.Compact(brokersOf[topic]) {
			if q, found := t.groups[names[position]].queues[topic]; found {
				m.Brokers = append(m.Brokers, position)
				rows.Read, rows.Write = append(rows.Read, q.Read), append(rows.Write, q.Write)
				rows.Perm, rows.SysFlag = append(rows.Perm, q.Perm), append(rows.SysFlag, q.SysFlag)
			}
			if mapping := t.mappings[names[position]][topic]; mapping != nil {
				m.Mappings = append(m.Mappings, mapping)
			}
		}
		e.add(&fsmpb.Record{Kind: &fsmpb.Record_Topic{Topic: m}})
	}
}
