package fsm

import (
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"

	"namesrv/fsm/fsmpb"
	"namesrv/remoting/protocol"
)

// fullRegistration returns a registration with a value in every field.
func fullRegistration() *Registration {
	r := reg("broker \xff", -1, "[2001:db8::1]:10911", acting(ActingTrue), version(3, -4, 5),
		filters("f1", ""), mappings(mapping("t1", "x", -7)))
	r.TimeoutMillis, r.Zone, r.Request = 10_000, "zone", 1<<63
	r.Topics[1] = protocol.TopicConfig{Name: "t2", ReadQueueNums: -1, WriteQueueNums: 1 << 30, Perm: 7, SysFlag: 3}
	return r
}

func TestRegistrationSurvivesTheLog(t *testing.T) {
	large := fullRegistration()
	for i := range 500 {
		large.Topics = append(large.Topics, configs("u"+string(rune('a'+i%26))+string(rune('a'+i/26)))...)
	}
	slices.SortFunc(large.Topics, func(a, b protocol.TopicConfig) int { return cmpText(a.Name, b.Name) })
	for name, want := range map[string]*Registration{
		"plain": fullRegistration(), "compressed": large, "zero": {Topics: []protocol.TopicConfig{}},
	} {
		t.Run(name, func(t *testing.T) {
			want.Version = Level
			c, err := Decode(RegisterBroker(want).Encode(Level))
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(want, c.command.(registerCommand).r); diff != "" {
				t.Error(diff)
			}
		})
	}
	if encoded := RegisterBroker(large).Encode(Level); len(encoded) > 4000 {
		t.Errorf("%d bytes, not compressed", len(encoded))
	}
}

func cmpText(a, b string) int {
	if a < b {
		return -1
	}
	return 1
}

func TestEncodeRegisterLeavesItsArgument(t *testing.T) {
	r := reg("x", 0, "A", topics("b", "a"))
	RegisterBroker(r)
	if diff := cmp.Diff(configs("b", "a"), r.Topics); diff != "" {
		t.Error(diff)
	}
}

func TestDecode(t *testing.T) {
	encode := func(m *fsmpb.Command) []byte { return propose(m).Encode(Level) }
	newer := func() []byte {
		m := &fsmpb.Command{Version: Level + 1, Kind: &fsmpb.Command_SetPerm{SetPerm: &fsmpb.SetPerm{}}}
		return marshal(m)
	}
	nested := func() []byte {
		m := &fsmpb.Register{Mappings: []*fsmpb.Mapping{{}}}
		m.Mappings[0].ProtoReflect().SetUnknown([]byte{0xf8, 0x07, 1})
		return encode(&fsmpb.Command{Kind: &fsmpb.Command_Register{Register: m}})
	}
	deflated := func(size uint32, plain []byte) []byte {
		return encode(&fsmpb.Command{Kind: &fsmpb.Command_RegisterDeflated{
			RegisterDeflated: &fsmpb.Deflated{Size: size, Data: deflate(plain)},
		}})
	}
	for _, tc := range []struct {
		name    string
		command []byte
		want    error
	}{
		{"right", DeleteKV("n", "k").Encode(Level), nil},
		{"empty", nil, ErrUnknownCommand},
		{"no version", marshal(&fsmpb.Command{Kind: &fsmpb.Command_Init{Init: &fsmpb.Init{}}}), ErrUnknownCommand},
		{"newer version", newer(), ErrUnknownCommand},
		{"unknown kind", append(encode(&fsmpb.Command{}), 0xf8, 0x07, 1), ErrUnknownCommand},
		{"unknown field deep inside", nested(), ErrUnknownCommand},
		{"no kind", encode(&fsmpb.Command{}), ErrBadCommand},
		{"not a message", []byte("\xff\xff\xff"), ErrBadCommand},
		{"cut short", DeleteKV("n", "k").Encode(Level)[:5], ErrBadCommand},
		{"deflated, announces too little", deflated(1, marshal(&fsmpb.Register{HasTable: true})), ErrBadCommand},
		{"deflated, announces too much", deflated(100, nil), ErrBadCommand},
		{"deflated, announces more than allowed", deflated(maxInflated+1, nil), ErrBadCommand},
		{"deflated, not a message", deflated(1, []byte{0xff}), ErrBadCommand},
		{"deflated, unknown field", deflated(3, []byte{0xf8, 0x07, 1}), ErrUnknownCommand},
		{"topics without settings", encode(&fsmpb.Command{Kind: &fsmpb.Command_Register{
			Register: &fsmpb.Register{Topics: []string{"t"}},
		}}), ErrBadCommand},
		{"columns of different length", encode(&fsmpb.Command{Kind: &fsmpb.Command_RegisterTopic{
			RegisterTopic: &fsmpb.RegisterTopic{Queues: &fsmpb.Queues{Read: []int32{1}}},
		}}), ErrBadCommand},
		{"mapping of different lengths", encode(&fsmpb.Command{Kind: &fsmpb.Command_Register{
			Register: &fsmpb.Register{Mappings: []*fsmpb.Mapping{{Logic: []int32{1}}}},
		}}), ErrBadCommand},
		{"unknown acting value", encode(&fsmpb.Command{Kind: &fsmpb.Command_Register{
			Register: &fsmpb.Register{Acting: 3},
		}}), ErrBadCommand},
		{"removal of different lengths", encode(&fsmpb.Command{Kind: &fsmpb.Command_Remove{
			Remove: &fsmpb.Remove{Keys: []string{"k"}},
		}}), ErrBadCommand},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if _, err := Decode(tc.command); !errors.Is(err, tc.want) {
				t.Fatalf("%v, want %v", err, tc.want)
			}
		})
	}
}

func TestResultRoundTrip(t *testing.T) {
	want := Result{Code: protocol.SystemError, Remark: "not UTF-8: \xff", Count: 3, Changed: true, Conflict: true}
	got, err := DecodeResult(EncodeResult(want))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if _, err := DecodeResult([]byte{0xff}); err == nil {
		t.Error("a damaged result passed")
	}
}

func FuzzApply(f *testing.F) {
	f.Add(RegisterBroker(fullRegistration()).Encode(Level))
	f.Add(RegisterBroker(reg("x", 0, "A")).Encode(Level))
	f.Add(RemoveBrokers([]Removal{{Key: Key("c", "x", "A"), LogIndex: 1}}).Encode(Level))
	f.Add(DeleteTopic("t1", "c").Encode(Level))
	f.Add(RegisterTopic("t1", []protocol.QueueData{{BrokerName: "x"}}).Encode(Level))
	f.Add(WipeWrite("x").Encode(Level))
	f.Add(RecordLeaderChange(LeaderChange{Node: "n1", Previous: "n2", LeaderlessMillis: 1}).Encode(Level))
	f.Add(PutKV("n", "k", "v").Encode(Level))
	f.Add(DeleteKV("n", "k").Encode(Level))
	f.Add(ChangeSettings(map[string]string{"enableTopicList": "true"}).Encode(Level))
	f.Add(Init(nil, map[string]map[string]string{"n": {"k": "v"}}, "", nil).Encode(Level))
	f.Add(must(NewRestore(newFilledWorld(f).state())).Proposal("").Encode(Level))
	f.Fuzz(func(t *testing.T, command []byte) {
		w := newWorld(t)
		w.register(reg("x", 0, "A", acting(ActingTrue)))
		w.register(reg("x", 1, "B", acting(ActingTrue)))
		c, refused := Decode(command)
		if refused == nil {
			w.f.Apply(7, 0, c)
		}
		again := New()
		if err := again.RestoreSnapshot(reader(w.snapshot())); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(w.snapshot(), snapshotOf(t, again.State(), w.index)); diff != "" {
			t.Fatal(diff)
		}
		var m fsmpb.Command
		if refused == nil && proto.Unmarshal(command, &m) != nil {
			t.Fatal("a command passes that is no message")
		}
	})
}
