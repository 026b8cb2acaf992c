package fsm

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"pgregory.net/rapid"

	"namesrv/fsm/masters"
	"namesrv/remoting/protocol"
)

func checksumOf(t rapid.TB, s *State) string {
	sum, err := s.Checksum()
	if err != nil {
		t.Fatal(err)
	}
	return hex.EncodeToString(sum)
}

// withoutPastEvents drops the records that must not affect any command. It keeps the history of the controller's groups,
// on which elections depend, and which every peer has.
func withoutPastEvents(s *State) *State { return s.WithoutHistory().withMasterRecords(s) }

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
				restoring = restored(t, withoutPastEvents(restoring.State()), index)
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

// TestPeersAgreeOnRestartedMaster covers the one field that decides the effect of a command without being in the checksum.
// It must survive each way in which a peer's tables are replaced. If a peer lost it anyway, the checksums would differ
// after the election.
func TestPeersAgreeOnRestartedMaster(t *testing.T) {
	electAfter := func(replaceTables func(*world)) (epoch int32, checksum string) {
		w := newLoneMaster(t)
		w.change("x", masters.Restart{MasterEpoch: 1})
		replaceTables(w)
		w.apply(ChangeMasterRecord("x", masters.Elect{Winner: 1, MasterEpoch: 1, SyncEpoch: 1}))
		return w.state().MasterRecord("x").MasterEpoch, checksumOf(t, w.state())
	}
	load := func(w *world, s *State) { must(0, w.f.RestoreSnapshot(bytes.NewReader(snapshotOf(t, s, w.index)))) }

	_, want := electAfter(func(*world) {})
	if epoch, got := electAfter(func(w *world) { load(w, w.state()) }); epoch != 2 || got != want {
		t.Errorf("after a snapshot: epoch %d and checksum %s, want 2 and %s", epoch, got, want)
	}
	restoreBackup := func(w *world) { w.apply(must(NewRestore(w.state().WithoutHistory())).Proposal("")) }
	if epoch, _ := electAfter(restoreBackup); epoch != 2 {
		t.Errorf("after the restore of a backup: epoch %d, want 2", epoch)
	}
	if _, got := electAfter(func(w *world) { load(w, w.state().WithoutHistory()) }); got == want {
		t.Error("the checksum does not reveal a peer that has lost the restart")
	}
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
