package fsm

import (
	"errors"
	"math"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/views"
	"namesrv/remoting/protocol"
)

// Errors for log entries and snapshots whose fields contradict each other.
var (
	errColumns  = errors.New("columns of different length")
	errMapping  = errors.New("mapping with columns of different length")
	errActing   = errors.New("unknown value of the acting flag")
	errPrefix   = errors.New("shared prefix is longer than the previous topic name")
	errRowCount = errors.New("number of queue settings differs from the number of names")
)

func storeRegistration(r *Registration) *fsmpb.Register {
	m := &fsmpb.Register{
		Broker:        r.Broker,
		Addr:          r.Addr,
		Cluster:       r.Cluster,
		HaServerAddr:  r.HAServerAddr,
		Id:            r.ID,
		TimeoutMillis: r.TimeoutMillis,
		Acting:        fsmpb.Acting(r.Acting),
		Zone:          r.Zone,
		Declared:      string(r.Declared),
		DataVersion:   storeDataVersion(r.DataVersion),
		HasTable:      r.HasTable,
		Queues:        newRows(len(r.Topics)),
		Traits:        storeTraits(r.Topics, func(t protocol.TopicConfig) protocol.TopicTraits { return t.Traits }),
		Filters:       r.Filters,
		HasFilters:    r.HasFilters,
		Request:       r.Request,
		Compared:      r.Compared,
		AtAddr:        r.AtAddr,
		StaysSlave:    r.StaysSlave,
		ReplacesRival: r.ReplacesRival,
	}
	if r.Skipped != (SkippedVersion{}) {
		m.SkippedFrom, m.SkippedTo = storeDataVersion(r.Skipped.Stored), storeDataVersion(r.Skipped.Latest)
	}
	m.Topics, m.SharedPrefixes = cutPrefixes(r.Topics)
	for i := range r.Topics {
		appendRow(m.Queues, settingsOf(&r.Topics[i]))
	}
	for _, mapping := range r.Mappings {
		m.Mappings = append(m.Mappings, storeMapping(mapping))
	}
	return m
}

func loadRegistration(m *fsmpb.Register) (*Registration, error) {
	r := &Registration{
		Broker:        m.Broker,
		Addr:          m.Addr,
		Cluster:       m.Cluster,
		HAServerAddr:  m.HaServerAddr,
		ID:            m.Id,
		TimeoutMillis: m.TimeoutMillis,
		Acting:        ActingMaster(m.Acting),
		Zone:          m.Zone,
		Declared:      views.Declarations(m.Declared),
		DataVersion:   loadDataVersion(m.DataVersion),
		Skipped:       SkippedVersion{Stored: loadDataVersion(m.SkippedFrom), Latest: loadDataVersion(m.SkippedTo)},
		HasTable:      m.HasTable,
		Filters:       m.Filters,
		HasFilters:    m.HasFilters,
		Request:       m.Request,
		Compared:      m.Compared,
		AtAddr:        m.AtAddr,
		StaysSlave:    m.StaysSlave,
		ReplacesRival: m.ReplacesRival,
	}
	if r.Acting < ActingAbsent || r.Acting > ActingTrue {
		return nil, errActing
	}
	rows, err := rowCount(m.Queues)
	if err != nil {
		return nil, err
	}
	if rows != len(m.Topics) {
		return nil, errRowCount
	}
	if err := checkTraits(m.Traits, rows); err != nil {
		return nil, err
	}
	if err := restorePrefixes(m.Topics, m.SharedPrefixes); err != nil {
		return nil, err
	}
	r.Topics = make([]protocol.TopicConfig, rows)
	for i := range r.Topics {
		q := row(m.Queues, i)
		r.Topics[i] = protocol.TopicConfig{
			Name: m.Topics[i], ReadQueueNums: q.Read, WriteQueueNums: q.Write, Perm: q.Perm, SysFlag: q.SysFlag,
			Traits: traitsAt(m.Traits, i),
		}
	}
	r.Mappings, err = loadMappings(m.Mappings)
	return r, err
}

// cutPrefixes removes from each topic name the beginning that it shares with the name before it. It returns what remains,
// and the lengths of the removed parts. Sorted names become much shorter, so that compressing them takes less time.
func cutPrefixes(topics []protocol.TopicConfig) (rests []string, shared []byte) {
	rests, shared = make([]string, len(topics)), make([]byte, len(topics))
	previous := ""
	for i := range topics {
		name, n := topics[i].Name, 0
		for most := min(len(name), len(previous), math.MaxUint8); n < most && name[n] == previous[n]; {
			n++
		}
		rests[i], shared[i], previous = name[n:], byte(n), name
	}
	return rests, shared
}

// restorePrefixes completes the topic names that cutPrefixes has shortened. It refuses names that would together be
// larger than a registration may be.
func restorePrefixes(names []string, shared []byte) error {
	if len(shared) > len(names) {
		return errColumns
	}
	previous, total := "", 0
	for i, n := range shared {
		if int(n) > len(previous) {
			return errPrefix
		}
		if total += int(n) + len(names[i]); total > maxInflated {
			return ErrRegistrationTooLarge
		}
		names[i] = previous[:n] + names[i]
		previous = names[i]
	}
	return nil
}

func storeDataVersion(v protocol.DataVersion) *fsmpb.DataVersion {
	return &fsmpb.DataVersion{StateVersion: v.StateVersion, Timestamp: v.Timestamp, Counter: v.Counter}
}

func loadDataVersion(m *fsmpb.DataVersion) protocol.DataVersion {
	return protocol.DataVersion{
		StateVersion: m.GetStateVersion(), Timestamp: m.GetTimestamp(), Counter: m.GetCounter(),
	}
}

// newRows returns an empty list of queue settings with room for n topics.
func newRows(n int) *fsmpb.Queues {
	column := func() []int32 { return make([]int32, 0, n) }
	return &fsmpb.Queues{Read: column(), Write: column(), Perm: column(), SysFlag: column()}
}

func appendRow(q *fsmpb.Queues, v QueueSettings) {
	q.Read = append(q.Read, v.Read)
	q.Write = append(q.Write, v.Write)
	q.Perm = append(q.Perm, v.Perm)
	q.SysFlag = append(q.SysFlag, v.SysFlag)
}

func row(q *fsmpb.Queues, i int) QueueSettings {
	return QueueSettings{Read: q.Read[i], Write: q.Write[i], Perm: q.Perm[i], SysFlag: q.SysFlag[i]}
}

func rowCount(q *fsmpb.Queues) (int, error) {
	n := len(q.GetRead())
	if len(q.GetWrite()) != n || len(q.GetPerm()) != n || len(q.GetSysFlag()) != n {
		return 0, errColumns
	}
	return n, nil
}

func storeMapping(m protocol.QueueMapping) *fsmpb.Mapping {
	stored := &fsmpb.Mapping{
		Topic:       m.Topic,
		Scope:       m.Scope,
		TotalQueues: m.TotalQueues,
		Broker:      m.BrokerName,
		Epoch:       m.Epoch,
		Dirty:       m.Dirty,
	}
	for _, p := range m.CurrIDs {
		stored.Logic = append(stored.Logic, p.Logic)
		stored.Phys = append(stored.Phys, p.Phys)
	}
	return stored
}

func loadMappings(stored []*fsmpb.Mapping) ([]protocol.QueueMapping, error) {
	if len(stored) == 0 {
		return nil, nil
	}
	mappings := make([]protocol.QueueMapping, len(stored))
	for i, s := range stored {
		if len(s.Logic) != len(s.Phys) {
			return nil, errMapping
		}
		m := protocol.QueueMapping{
			Topic:       s.Topic,
			Scope:       s.Scope,
			TotalQueues: s.TotalQueues,
			BrokerName:  s.Broker,
			Epoch:       s.Epoch,
			Dirty:       s.Dirty,
		}
		for j := range s.Logic {
			m.CurrIDs = append(m.CurrIDs, protocol.IDPair{Logic: s.Logic[j], Phys: s.Phys[j]})
		}
		mappings[i] = m
	}
	return mappings, nil
}
