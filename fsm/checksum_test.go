package fsm

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"namesrv/remoting/protocol"
)

func checksumOf(t rapid.TB, s *State) string {
	sum, err := s.Checksum()
	if err != nil {
		t.Fatal(err)
	}
	return hex.EncodeToString(sum)
}

// TestChecksumOfRandomCommands promises that the checksum is the same at a peer that applies the whole log and at one that
// restores snapshots. Their histories differ. Each change of the tables must change it.
func TestChecksumOfRandomCommands(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		replaying, restoring := New(), New()
		var past []*Registration
		all := rapid.Bool().Draw(t, "all options on")
		for index := range uint64(rapid.IntRange(1, 60).Draw(t, "commands")) {
			before := replaying.State()
			st := drawStep(t, before, Level, past)
			if all && index == 0 {
				st = enableAllSettings()
			}
			if st.reg != nil {
				past = append(past, st.reg)
			}
			result := replaying.Apply(index, 0, mustDecode(st.command))
			restoring.Apply(index, 1, mustDecode(st.command))
			switch rapid.IntRange(0, 5).Draw(t, "event") {
			case 0:
				restoring = restored(t, restoring.State(), index)
			case 1:
				restoring = restored(t, restoring.State().WithoutHistory(), index)
			}
			want := checksumOf(t, replaying.State())
			if got := checksumOf(t, restoring.State()); got != want {
				t.Fatalf("checksum %s, but %s after a snapshot", want, got)
			}
			if result.Changed && !st.restore && !st.history && want == checksumOf(t, before) {
				t.Fatal("the tables have changed, but not their checksum")
			}
		}
	})
}

// TestGoldenChecksum promises that all releases with the same ChecksumVersion compute the same checksum, also from the
// snapshot of an earlier release. Otherwise, a rolling upgrade would cause a critical alert.
func TestGoldenChecksum(t *testing.T) {
	want := map[int]string{1: "6b623ee85b2a7e6dad1efaa51031948ad281dcf9fd3c71d7aecd8bac8a4c4195"}[ChecksumVersion]
	old, err := os.ReadFile(filepath.Join("testdata", "snapshot.bin"))
	if err != nil {
		t.Fatal(err)
	}
	f := New()
	if err := f.RestoreSnapshot(bytes.NewReader(old)); err != nil {
		t.Fatal(err)
	}
	for from, s := range map[string]*State{"snapshot": f.State(), "log": newFilledWorld(t).state()} {
		if got := checksumOf(t, s); got != want {
			t.Errorf("checksum from the %s is %s: if this is intended, raise ChecksumVersion and add the checksum here", from, got)
		}
	}
}

func BenchmarkChecksumOfMillionTopics(b *testing.B) {
	w := newWorld(b)
	for n := range 100 {
		r := reg(fmt.Sprintf("broker-%03d", n), 0, fmt.Sprintf("192.0.2.%d:10911", n))
		r.Topics = make([]protocol.TopicConfig, 10_000)
		for i := range r.Topics {
			r.Topics[i] = protocol.TopicConfig{Name: fmt.Sprintf("orders-%03d-%05d", n, i), ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6}
		}
		w.register(r)
	}
	if got := w.state().Counts().Topics; got != 1_000_000 {
		b.Fatalf("%d topics", got)
	}
	b.ReportAllocs()
	for b.Loop() {
		checksumOf(b, w.state())
	}
}
