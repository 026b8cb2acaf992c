package disk

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// slowWrites returns a log whose writes take a second, and then return the given result.
func slowWrites(needsFollower bool, result error) *backgroundLog {
	slow := func() error { time.Sleep(time.Second); return result }
	store := &fakeStore{writes: []func() error{slow, slow}}
	return &backgroundLog{log: store, needsFollower: func() bool { return needsFollower }}
}

// TestWhatIsWrittenInTheBackground promises that Raft waits for the disk unless only the answer of a follower can commit
// the entries.
func TestWhatIsWrittenInTheBackground(t *testing.T) {
	command, members := &raft.Log{Type: raft.LogCommand}, &raft.Log{Type: raft.LogConfiguration}
	for _, tt := range []struct {
		name          string
		needsFollower bool
		logs          []*raft.Log
		wait          time.Duration
	}{
		{"commands of a leader with followers", true, []*raft.Log{command, command}, 0},
		{"follower or sole voter", false, []*raft.Log{command}, time.Second},
		{"change of the members", true, []*raft.Log{command, members}, time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			log, began := slowWrites(tt.needsFollower, nil), time.Now()
			if err := log.StoreLogs(tt.logs); err != nil || time.Since(began) != tt.wait {
				t.Errorf("%s: %v after %v, want success after %v", tt.name, err, time.Since(began), tt.wait)
			}
			if err := log.await(); err != nil || time.Since(began) != time.Second {
				t.Errorf("%s: the write has ended with %v after %v", tt.name, err, time.Since(began))
			}
		})
	}
}

// TestNewTermWaitsForTheBackground promises that a leader's entries are on its disk before it votes or follows another leader.
func TestNewTermWaitsForTheBackground(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, began := slowWrites(true, nil), time.Now()
		err := errors.Join(log.StoreLog(&raft.Log{Type: raft.LogCommand}), log.SetUint64(currentTerm, 2))
		if took := time.Since(began); err != nil || took != 2*time.Second {
			t.Errorf("%v after %v, want one write after the other", err, took)
		}
	})
}

func TestFailureInTheBackgroundIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		full := errors.New("no space left on device")
		log, command := slowWrites(true, full), &raft.Log{Type: raft.LogCommand}
		first, awaited, next := log.StoreLog(command), log.await(), log.StoreLog(command)
		if first != nil || !errors.Is(awaited, full) || !errors.Is(next, full) {
			t.Errorf("got %v, then %v, then %v", first, awaited, next)
		}
	})
}
