package fsm

import (
	"bytes"
	"errors"
	"flag"
	"hash/crc32"
	"io"
	"math"
	"os"
	"path/filepath"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"namesrv/fsm/fsmpb"
	"namesrv/remoting/protocol"
)

var update = flag.Bool("update", false, "write the golden snapshot anew")

func reader(b []byte) io.Reader { return bytes.NewReader(b) }

// newFilledWorld returns a state machine with entries in every table.
func newFilledWorld(t testing.TB) *world {
	w := newWorld(t)
	w.apply(Init(map[string]string{"supportActingMaster": "true"}, map[string]map[string]string{
		"ORDER_TOPIC_CONFIG": {"t1": "x:8", "t2": "y:4"}, "emptied": {},
	}, "", nil))
	w.register(reg("x", 0, "A", filters("f1", "f2"), mappings(mapping("t1", "x", 7), mapping("static", "x", 1))))
	w.register(reg("x", 1, "B"))
	w.register(reg("x", -1, "D"))
	r := fullRegistration()
	r.Acting, r.ID = ActingTrue, 0
	w.register(r)
	w.register(reg("y", 0, "A", cluster("d"), topics("t1", "t3")))
	w.apply(WipeWrite("y"))
	return w
}

// TestGoldenSnapshot checks that the format of snapshots stays the same. An earlier version has written
// testdata/snapshot.bin. After an intended change, run this test with -update to write the file again.
func TestGoldenSnapshot(t *testing.T) {
	golden := filepath.Join("testdata", "snapshot.bin")
	w := newFilledWorld(t)
	written := snapshotOf(t, w.state().WithoutHistory(), w.index) // without the texts of events, which may change at any time
	if *update {
		if err := os.WriteFile(golden, written, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(want, written) {
		t.Error("the same tables are written differently")
	}
	f := New()
	if err := f.RestoreSnapshot(bytes.NewReader(want)); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(modelOf(w.state()), modelOf(f.State())); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff(w.state().Counts(), f.State().Counts()); diff != "" {
		t.Error(diff)
	}
}

func TestRestoreReplacesAndShares(t *testing.T) {
	w := newFilledWorld(t)
	f := New()
	f.Apply(1, 0, mustDecode(PutKV("old", "k", "v")))
	if err := f.RestoreSnapshot(iotest.OneByteReader(reader(w.snapshot()))); err != nil {
		t.Fatal(err)
	}
	s := f.State()
	if s.Namespace("old") != nil {
		t.Error("the old state shows through")
	}
	if s.Topic("t2").Queues[0] == nil || s.Topic("t1").Queues[1] != s.Topic("t2").Queues[1] {
		t.Error("equal queue entries are not shared")
	}
	// The original and the restored state machine must react to the next command alike.
	next := RegisterBroker(reg("x", 0, "A", topics("t1", "t9"), version(0, 9, 9)))
	if diff := cmp.Diff(w.f.Apply(50, 0, mustDecode(next)), f.Apply(50, 0, mustDecode(next))); diff != "" {
		t.Error(diff)
	}
	if !bytes.Equal(snapshotOf(t, w.state(), 50), snapshotOf(t, f.State(), 50)) {
		t.Error("they differ after the next command")
	}
}

func TestRestoreRefuses(t *testing.T) {
	good := newFilledWorld(t).snapshot()
	flip := func(at int) []byte {
		b := bytes.Clone(good)
		b[at] ^= 1
		return b
	}
	meta := &fsmpb.Record{Kind: &fsmpb.Record_Meta{Meta: &fsmpb.Meta{}}}
	broker := func(name, addr string) *fsmpb.Record {
		return &fsmpb.Record{Kind: &fsmpb.Record_Broker{Broker: &fsmpb.Broker{
			Name: name, Ids: []int64{0}, Addrs: []string{addr},
		}}}
	}
	live := func(cluster, broker, addr string) *fsmpb.Record {
		return &fsmpb.Record{Kind: &fsmpb.Record_RegisteredBroker{RegisteredBroker: &fsmpb.RegisteredBroker{
			Cluster: cluster, Broker: broker, Addr: addr,
		}}}
	}
	topic := func(name string, brokers ...uint32) *fsmpb.Record {
		m := &fsmpb.Topic{Name: name, Brokers: brokers, Queues: new(fsmpb.Queues), Declared: new(fsmpb.Queues)}
		for range brokers {
			appendRow(m.Queues, QueueSettings{})
			appendRow(m.Declared, QueueSettings{})
		}
		return &fsmpb.Record{Kind: &fsmpb.Record_Topic{Topic: m}}
	}
	unequal := topic("t", 0)
	unequal.GetTopic().Queues.Perm = nil
	value := &fsmpb.Record{Kind: &fsmpb.Record_Value{Value: &fsmpb.Pair{}}}
	namespace := &fsmpb.Record{Kind: &fsmpb.Record_Namespace{}}
	unknown := &fsmpb.Record{}
	unknown.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1))

	for _, tc := range []struct {
		name string
		data []byte
		want error
	}{
		{"empty", nil, ErrNotSnapshot},
		{"cut in the header", good[:10], ErrNotSnapshot},
		{"text", []byte("{}"), ErrNotSnapshot},
		{"other kind", flip(5), ErrNotSnapshot},
		{"newer format", append(header(snapshotVersion+1), good[len(header(snapshotVersion)):]...), ErrSnapshotVersion},
		{"checksum changed", flip(len(good) - 1), ErrBadSnapshot},
		{"a record changed", flip(bytes.Index(good, []byte("emptied"))), ErrBadSnapshot},
		{"last byte missing", good[:len(good)-1], ErrBadSnapshot},
		{"half", good[:len(good)/2], ErrBadSnapshot},
		{"something after it", append(bytes.Clone(good), 0), ErrBadSnapshot},
		{"huge record", append(header(1), 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x0f), ErrBadSnapshot},
		{"announced record that never comes", append(header(1), 0xff, 0x01, 'x'), ErrBadSnapshot},
		{"no record", build(t), ErrBadSnapshot},
		{"broker without an address", build(t, meta, &fsmpb.Record{Kind: &fsmpb.Record_Broker{Broker: &fsmpb.Broker{}}}), ErrBadSnapshot},
		{"ids out of order", build(t, meta, &fsmpb.Record{Kind: &fsmpb.Record_Broker{Broker: &fsmpb.Broker{
			Ids: []int64{1, 0}, Addrs: []string{"A", "B"},
		}}}), ErrBadSnapshot},
		{"address twice", build(t, meta, &fsmpb.Record{Kind: &fsmpb.Record_Broker{Broker: &fsmpb.Broker{
			Ids: []int64{0, 1}, Addrs: []string{"A", "A"},
		}}}), ErrBadSnapshot},
		{"mapping of another topic", build(t, meta, &fsmpb.Record{Kind: &fsmpb.Record_Topic{Topic: &fsmpb.Topic{
			Name: "t", Mappings: []*fsmpb.Mapping{{Topic: "u"}},
		}}}), ErrBadSnapshot},
		{"two meta records", build(t, meta, meta), ErrBadSnapshot},
		{"no meta record", build(t, broker("x", "A"), live("c", "x", "A")), ErrBadSnapshot},
		{"record of an unknown kind", build(t, meta, unknown), ErrSnapshotVersion},
		{"brokers out of order", build(t, meta, broker("y", "A"), broker("x", "B")), ErrBadSnapshot},
		{"broker twice", build(t, meta, broker("x", "A"), broker("x", "A")), ErrBadSnapshot},
		{"parts out of order", build(t, meta, namespace, broker("x", "A")), ErrBadSnapshot},
		{"broker without a live entry", build(t, meta, broker("x", "A")), ErrBadSnapshot},
		{"live entry without a broker", build(t, meta, live("c", "x", "A")), ErrBadSnapshot},
		{"live entry at another address", build(t, meta, broker("x", "A"), live("c", "x", "B")), ErrBadSnapshot},
		{"live in two clusters", build(t, meta, broker("x", "A"), broker("y", "B"), live("c", "x", "A"), live("d", "x", "A")), ErrBadSnapshot},
		{"topic of an unknown broker", build(t, meta, broker("x", "A"), live("c", "x", "A"), topic("t", 1)), ErrBadSnapshot},
		{"topic twice on a broker", build(t, meta, broker("x", "A"), live("c", "x", "A"), topic("t", 0, 0)), ErrBadSnapshot},
		{"columns of different length", build(t, meta, broker("x", "A"), live("c", "x", "A"), unequal), ErrBadSnapshot},
		{"value without a namespace", build(t, meta, value), ErrBadSnapshot},
		{"value twice", build(t, meta, namespace, value, value), ErrBadSnapshot},
	} {
		t.Run(tc.name, func(t *testing.T) {
			f := New()
			before := f.State()
			if err := f.RestoreSnapshot(reader(tc.data)); !errors.Is(err, tc.want) {
				t.Errorf("error %v, want %v", err, tc.want)
			}
			if f.State() != before {
				t.Error("the state changed")
			}
		})
	}
}

// header returns the encoded header of a snapshot.
func header(version uint32) []byte {
	return delimited(&fsmpb.Header{Kind: snapshotKind, Version: version})
}

func delimited(m proto.Message) []byte {
	var out bytes.Buffer
	must(protodelim.MarshalTo(&out, m))
	return out.Bytes()
}

// build returns a snapshot with the given records and a correct checksum.
func build(t *testing.T, records ...*fsmpb.Record) []byte {
	t.Helper()
	b := header(1)
	for _, m := range records {
		b = append(b, delimited(m)...)
	}
	return withChecksum(b)
}

// withChecksum appends a checksum record to the records of a snapshot.
func withChecksum(b []byte) []byte {
	sum := crc32.Checksum(b, castagnoli)
	return append(bytes.Clone(b), delimited(&fsmpb.Record{Kind: &fsmpb.Record_Checksum{Checksum: sum}})...)
}

func TestSnapshotStreamErrors(t *testing.T) {
	w := newFilledWorld(t)
	broken := errors.New("broken stream")
	f := New()
	before := f.State()
	for _, n := range []int{0, 30, len(w.snapshot())} {
		r := io.MultiReader(reader(w.snapshot()[:n]), iotest.ErrReader(broken))
		if err := f.RestoreSnapshot(r); !errors.Is(err, broken) || f.State() != before {
			t.Errorf("after %d bytes: %v", n, err)
		}
	}
	for _, n := range []int{0, 30, len(w.snapshot()) - 1} {
		if err := w.state().WriteSnapshot(&shortWriter{room: n, err: broken}, SnapshotOrigin{Index: w.index}); !errors.Is(err, broken) {
			t.Errorf("room for %d bytes: %v", n, err)
		}
	}
}

type shortWriter struct {
	room int
	err  error
}

func (w *shortWriter) Write(p []byte) (int, error) {
	if len(p) > w.room {
		return 0, w.err
	}
	w.room -= len(p)
	return len(p), nil
}

func FuzzRestoreSnapshot(f *testing.F) {
	for _, s := range []*State{newFilledWorld(f).state(), New().State()} {
		whole := snapshotOf(f, s, 0)
		f.Add(whole[:len(whole)-len(delimited(&fsmpb.Record{Kind: &fsmpb.Record_Checksum{}}))])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		data = withChecksum(data) // add a correct checksum, because ReadBackup would otherwise refuse every input
		s, from, err := ReadBackup(data, math.MaxInt64)
		if err != nil {
			return
		}
		m := &FSM{}
		m.state.Store(s)
		index := from.Index
		first := snapshotOf(t, m.State(), index)
		again := New()
		if err := again.RestoreSnapshot(reader(first)); err != nil {
			t.Fatalf("what was written cannot be read: %v", err)
		}
		if !bytes.Equal(first, snapshotOf(t, again.State(), index)) {
			t.Fatal("written differently the second time")
		}
		m.Apply(index+1, 0, mustDecode(RegisterBroker(reg("x", 0, "A"))))
	})
}

func TestDigestIsOfWhatARestoreBringsBack(t *testing.T) {
	saved := newFilledWorld(t)
	want := must(saved.state().Digest())
	restored := newWorld(t)
	restored.apply(Init(map[string]string{"orderMessageEnable": "true"}, nil, "", nil))
	if r := restored.apply(must(NewRestore(saved.state())).Proposal("")); r.Code != protocol.Success {
		t.Fatalf("%+v", r)
	}
	restored.set("enableTopicList", "false")
	if got := must(restored.state().Digest()); got != want {
		t.Errorf("restored elsewhere: %s, want %s", got, want)
	}
	for name, change := range map[string]Proposal{
		"kv":         PutKV("n", "k", "v"),
		"permission": AddWrite("y"),
		"broker":     RegisterBroker(reg("z", 0, "Z")),
	} {
		w := newFilledWorld(t)
		w.apply(change)
		if must(w.state().Digest()) == want {
			t.Errorf("%s: tables changed and the digest did not", name)
		}
	}
}

// TestTopicRecordMatchesProtobuf checks the bytes themselves, because peers of different releases compare checksums.
func TestTopicRecordMatchesProtobuf(t *testing.T) {
	for _, brokers := range []int{1, 200, 16300} {
		topic := &fsmpb.Topic{Brokers: make([]uint32, brokers)}
		rest := marshal(topic)
		for ; len(topic.Name) < 300; topic.Name += "\xff" {
			var want bytes.Buffer
			if _, err := protodelim.MarshalTo(&want, &fsmpb.Record{Kind: &fsmpb.Record_Topic{Topic: topic}}); err != nil {
				t.Fatal(err)
			}
			if got := appendTopicRecord(nil, topic.Name, rest); !bytes.Equal(got, want.Bytes()) {
				t.Fatalf("the records differ for %d brokers and a name of %d bytes", brokers, len(topic.Name))
			}
		}
	}
}
