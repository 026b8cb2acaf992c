package fsm

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"namesrv/remoting/protocol"
)

// TestFullTables checks that a command changes nothing if the tables would then take more than maxTableBytes. A peer
// that has applied the whole log and a peer that started from a snapshot must refuse the same commands.
func TestFullTables(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := New(), New()
		first := rapid.Int64Range(1, 15_000).Draw(t, "limit")
		setLimit := ChangeSettings(map[string]string{"maxTableBytes": strconv.FormatInt(first, 10)})
		applyBoth(t, a, b, 0, loggedAt(Level, setLimit))
		for index := range uint64(rapid.IntRange(1, 40).Draw(t, "commands")) {
			before := a.State()
			st := drawStep(t, before, Level, nil)
			result := applyBoth(t, a, b, index+1, loggedAt(Level, st.command))
			now := a.State()
			limit := before.Settings().MaxTableBytes // a Restore command can change the limit
			if now.Bytes() > max(limit, before.Bytes()) && before.initialized == now.initialized {
				t.Fatalf("%d bytes, %d before, limit %d", now.Bytes(), before.Bytes(), limit)
			}
			if strings.Contains(result.Remark, "maxTableBytes") && digest(t, before) != digest(t, now) {
				t.Fatal("a refused command changed something")
			}
			b = restored(t, b.State(), index)
		}
	})
}

func digest(t *rapid.T, s *State) string {
	sum, err := s.Digest()
	if err != nil {
		t.Fatal(err)
	}
	return sum
}

func TestFullServerCanBeUsed(t *testing.T) {
	w := newWorld(t)
	w.register(reg("x", 0, "A"))
	w.apply(PutKV("n", "k", strings.Repeat("v", 1000)))
	w.set("maxTableBytes", "1")
	steps := []struct {
		name    string
		command Proposal
		refused bool
	}{
		{"a new broker", RegisterBroker(reg("y", 0, "B")), true},
		{"one more topic", RegisterBroker(reg("x", 0, "A", topics("t1", "t2", "t3"), version(0, 2, 2))), true},
		{"a new key", PutKV("n", "k2", ""), true},
		{"a longer value", PutKV("n", "k", strings.Repeat("v", 1001)), true},
		{"the same broker again", RegisterBroker(reg("x", 0, "A", version(0, 2, 2))), false},
		{"other permissions", WipeWrite("x"), false},
		{"a shorter value", PutKV("n", "k", "v"), false},
		{"a topic less", DeleteTopic("t1", ""), false},
		{"a higher limit", ChangeSettings(map[string]string{"maxTableBytes": "100000"}), false},
		{"a new broker below it", RegisterBroker(reg("y", 0, "B")), false},
	}
	for _, step := range steps {
		before := w.state()
		result := w.apply(step.command)
		if refused := strings.Contains(result.Remark, "raise maxTableBytes"); refused != step.refused {
			t.Errorf("%s: %+v, want refused %v", step.name, result, step.refused)
		}
		if step.refused && w.state() != before {
			t.Errorf("%s: refused, and the tables changed", step.name)
		}
	}
}

func TestTooManyTopics(t *testing.T) {
	w := newWorld(t)
	w.set("maxTopicsPerRegistration", "2")
	if r := w.register(reg("x", 0, "A", topics("a", "b", "b"))); !strings.Contains(r.Remark, "more than 2 topics") {
		t.Errorf("three topics: %+v", r)
	}
	if r := w.register(reg("x", 0, "A")); r.Remark != "" {
		t.Errorf("two topics: %+v", r)
	}
}

// TestLargeBackupIsRefused checks that a backup above maxTableBytes is refused when it is read
// and when its Restore command is applied.
func TestLargeBackupIsRefused(t *testing.T) {
	large := newWorld(t)
	for i := range 100 {
		large.apply(PutKV("n", strconv.Itoa(i), strings.Repeat("v", 1000)))
	}
	if _, _, err := ReadBackup(large.snapshot(), 50000); err == nil || !strings.Contains(err.Error(), "raise maxTableBytes") {
		t.Errorf("%v", err)
	}
	w := newWorld(t)
	w.set("maxTableBytes", "50000")
	w.register(reg("x", 0, "A"))
	before := w.state()
	if r := w.apply(must(NewRestore(large.state())).Proposal("")); !strings.Contains(r.Remark, "raise maxTableBytes") || w.state() != before {
		t.Errorf("%+v", r)
	}
}

func TestLimitsOfOptions(t *testing.T) {
	for _, text := range []string{"", "0", "-1", "many", "1e9"} {
		o := DefaultSettings().with(storeSettings(map[string]string{"maxTableBytes": text}))
		if o != DefaultSettings() {
			t.Errorf("%q changed the options to %+v", text, o)
		}
	}
	o := DefaultSettings().with(storeSettings(map[string]string{"maxTableBytes": fmt.Sprint(math.MaxInt64)}))
	if got, _ := o.Get("maxTableBytes"); got != "9223372036854775807" {
		t.Errorf("got %s", got)
	}
}

func TestCheckSizeIsStricterThanDecode(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := drawRegistration(t)
		for range rapid.IntRange(0, 3).Draw(t, "large numbers") {
			n := rapid.Int32().Draw(t, "number")
			r.Topics = append(r.Topics, protocol.TopicConfig{ReadQueueNums: n, WriteQueueNums: n, Perm: n, SysFlag: n})
			r.Mappings = append(r.Mappings, protocol.QueueMapping{TotalQueues: n, Epoch: int64(n) << 32, Dirty: true, CurrIDs: []protocol.IDPair{{Logic: n, Phys: n}}})
			r.ID, r.TimeoutMillis = int64(n)<<32, int64(n)<<32
		}
		if stored := proto.Size(storeRegistration(r)); stored > r.MaxEncoded() {
			t.Fatalf("stored in %d bytes, expected at most %d", stored, r.MaxEncoded())
		}
	})
}

func TestCheckSize(t *testing.T) {
	r := reg("x", 0, "A")
	name := strings.Repeat("n", 1<<20)
	for range maxInflated>>20 - 1 {
		r.Topics = append(r.Topics, protocol.TopicConfig{Name: name})
	}
	if err := r.CheckSize(); err != nil {
		t.Error(err)
	}
	r.Topics = append(r.Topics, protocol.TopicConfig{Name: name})
	if err := r.CheckSize(); !errors.Is(err, ErrRegistrationTooLarge) {
		t.Errorf("%v, want ErrRegistrationTooLarge", err)
	}
}

// TestBrokerDeletesATopicFromFullTables promises that deleteTopicWithBrokerRegistration needs no free memory.
func TestBrokerDeletesATopicFromFullTables(t *testing.T) {
	w := newWorldAt(t, 6)
	w.set("deleteTopicWithBrokerRegistration", "true")
	w.register(reg("x", 0, "A", topics("a", "b", "c")))
	w.set("maxTableBytes", "1")
	r := reg("x", 0, "A", topics("a", "b"), version(0, 2, 2))
	r.Request = 1
	w.register(r)
	if res := w.register(r); w.state().Topic("c") != nil {
		t.Errorf("the topic is still there: %+v", res)
	}
}

// fillWithKV fills the tables up to the reserve for brokers.
func (w *world) fillWithKV() {
	for i, size := 0, 1<<20; size > 0; i++ {
		if w.apply(PutKV("n", strconv.Itoa(i), strings.Repeat("v", size))).Code != protocol.Success {
			size /= 2
		}
	}
}
