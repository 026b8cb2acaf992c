package applier

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/fsm"
	"namesrv/fsm/fsmpb"
	"namesrv/remoting/protocol"
)

// realTables adapts the state machine of the name server to the interface [StateMachine].
type realTables struct{ *fsm.FSM }

func (realTables) Knows() uint32                { return fsm.Level }
func (realTables) MinLevel() uint32             { return fsm.MinLevel }
func (realTables) Needs(c []byte) uint32        { return fsm.Needs(c) }
func (realTables) Decode(c []byte) (any, error) { return fsm.Decode(c) }
func (r realTables) Apply(index uint64, logged time.Time, c any) []byte {
	return fsm.EncodeResult(r.FSM.Apply(index, logged.UnixMilli(), c.(fsm.Command)))
}
func (r realTables) Restore(from io.Reader) error { return r.RestoreSnapshot(from) }
func (r realTables) Snapshot() func(io.Writer) error {
	state := r.FSM.State()
	return func(w io.Writer) error { return state.WriteSnapshot(w, fsm.SnapshotOrigin{}) }
}
func (r realTables) Checksum() (uint32, func() ([]byte, error)) {
	return fsm.ChecksumVersion, r.FSM.State().Checksum
}

// newReplica returns the state machine of a peer, without Raft and without a disk.
func newReplica() *Applier {
	return New(realTables{fsm.New()}, "n1-1", 0, func(error) {})
}

func imageOf(t *testing.T, m *Applier) []byte {
	t.Helper()
	taken, err := m.Snapshot()
	if err != nil {
		t.Fatalf("snapshot: %v", err)
	}
	var out bytes.Buffer
	if _, err := protodelim.MarshalTo(&out, taken.(*fsmSnapshot).own); err != nil {
		t.Fatal(err)
	}
	if err := taken.(*fsmSnapshot).app(&out); err != nil {
		t.Fatalf("write a snapshot: %v", err)
	}
	return out.Bytes()
}

// simulateRestart simulates the restart of a peer. It returns a new state machine, which has restored a snapshot of the
// old one.
func simulateRestart(t *testing.T, from *Applier) *Applier {
	t.Helper()
	m, image := newReplica(), imageOf(t, from)
	if err := m.Restore(io.NopCloser(bytes.NewReader(image))); err != nil {
		t.Fatalf("restore: %v", err)
	}
	if !bytes.Equal(image, imageOf(t, m)) {
		t.Fatal("the snapshot of a restored peer differs from the one that it was restored from")
	}
	return m
}

// nextProposal splits a fuzz input into its first log entry and the rest. In the input, the length of each entry
// precedes the entry.
func nextProposal(input []byte) (raw, rest []byte, ok bool) {
	size, n := binary.Uvarint(input)
	if n <= 0 || size > uint64(len(input)-n) {
		return nil, nil, false
	}
	return input[n:][:size], input[n:][size:], true
}

// FuzzLog proposes random entries to a leader. If the leader accepts an entry, applying it must give the same result on
// the leader and on a follower. It must also be possible to restore a snapshot that is taken afterwards. An empty entry
// in the fuzz input restarts the follower.
func FuzzLog(f *testing.F) {
	for _, seed := range seeds(f) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		leader, follower := newReplica(), newReplica()
		for index := uint64(1); ; index++ {
			raw, rest, ok := nextProposal(input)
			if !ok {
				break
			}
			input = rest
			if len(raw) == 0 {
				follower = simulateRestart(t, leader)
				continue
			}
			envelope, err := DecodeEnvelope(raw)
			if err == nil {
				err = leader.Check(Entry{Raw: raw, Envelope: envelope})
			}
			if err != nil {
				continue // the leader has refused the entry
			}
			here := leader.Apply(&raft.Log{Index: index, Term: 1, Data: raw}).(Result)
			there := follower.Apply(&raft.Log{Index: index, Term: 1, Data: slices.Clone(raw)}).(Result)
			for _, m := range []*Applier{leader, follower} {
				if err := m.Broken(); err != nil {
					t.Fatalf("accepted, but not applied: %v", err)
				}
			}
			if !bytes.Equal(here.Value, there.Value) || here.Err != there.Err {
				t.Fatalf("entry %d: the leader answers %q, %v, a follower %q, %v", index, here.Value, here.Err, there.Value, there.Err)
			}
		}
		if !bytes.Equal(imageOf(t, simulateRestart(t, leader)), imageOf(t, follower)) {
			t.Fatal("leader and follower differ")
		}
		if !proto.Equal(checksumNow(t, leader), checksumNow(t, follower)) {
			t.Fatal("leader and follower have different checksums")
		}
	})
}

func seeds(f *testing.F) [][]byte {
	reg := func(broker string, id int64, topics ...string) []byte {
		r := &fsm.Registration{Broker: broker, Addr: fmt.Sprint(broker, id, ":1"), Cluster: "c", ID: id, Acting: fsm.ActingTrue, HasTable: true, HasFilters: true, Filters: []string{"f"}}
		for _, name := range topics {
			r.Topics = append(r.Topics, protocol.TopicConfig{Name: name, ReadQueueNums: 4, WriteQueueNums: 4, Perm: 6})
		}
		r.Mappings = []protocol.QueueMapping{{Topic: "static", BrokerName: broker, CurrIDs: []protocol.IDPair{{Phys: 1}}}}
		return fsm.RegisterBroker(r).Encode(fsm.Level)
	}
	// This damaged entry claims that its data has 120 MB when decompressed, but contains only one byte.
	poisoned, err := proto.Marshal(&fsmpb.Command{Version: 1, Kind: &fsmpb.Command_RegisterDeflated{RegisterDeflated: &fsmpb.Deflated{Size: 120 << 20, Data: []byte{1}}}})
	if err != nil {
		f.Fatal(err)
	}
	encode := func(p fsm.Proposal) []byte { return p.Encode(fsm.Level) }
	remove := func(key string, index uint64) []byte {
		return encode(fsm.RemoveBrokers([]fsm.Removal{{Key: key, LogIndex: index}}))
	}
	kv := map[string]map[string]string{"n": {"k": "v"}}
	life := [][]byte{
		encode(fsm.Init(map[string]string{"notifyMinBrokerIdChanged": "true"}, kv, "", nil)),
		reg("a", 0, "t1", "t2"), reg("a", 1, "t1", "t2"), reg("b", 0, "t1", "\xff\xfe"), nil,
		encode(fsm.WipeWrite("a")), encode(fsm.AddWrite("b")),
		encode(fsm.RegisterTopic("t3", []protocol.QueueData{{BrokerName: "a", Read: 1}, {BrokerName: "a", Read: 2}})),
		encode(fsm.DeleteTopic("t1", "c")), nil,
		remove(fsm.Key("c", "a", "a1:1"), 3),
		encode(fsm.ChangeSettings(map[string]string{"deleteTopicWithBrokerRegistration": "true"})),
		reg("a", 0, "t4", "t5"), remove(fsm.Key("c", "b", "b0:1"), 4),
		encode(fsm.Unregister(fsm.Key("c", "unlisted", "u:1"), 0)), nil,
		encode(fsm.PutKV("n", "", "")), encode(fsm.DeleteKV("n", "k")),
		encode(fsm.PutKVBatch("n", []fsm.KVWrite{{Key: "a"}, {Key: "b", Value: "v"}})),
	}
	empty, err := fsm.NewRestore(fsm.New().State())
	if err != nil {
		f.Fatal(err)
	}
	restore := [][]byte{reg("a", 0, "t1", "t2"), empty.Proposal("").Encode(fsm.Level), nil, reg("a", 0, "t1", "t2")}
	return [][]byte{logOf(f, life), logOf(f, restore), logOf(f, [][]byte{poisoned}), {4, 8, 1, 16, 77}}
}

// logOf returns an input for FuzzLog that proposes these commands. A nil command restarts the follower.
func logOf(f *testing.F, commands [][]byte) (input []byte) {
	for _, c := range commands {
		var e Entry
		if c != nil {
			var err error
			if e, err = NewEntry(&clusterpb.Envelope{Kind: clusterpb.Envelope_KIND_APP, Payload: c}); err != nil {
				f.Fatal(err)
			}
		}
		input = append(binary.AppendUvarint(input, uint64(len(e.Raw))), e.Raw...)
	}
	return input
}
