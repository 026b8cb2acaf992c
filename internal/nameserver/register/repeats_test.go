package register

import (
	"testing"
	"testing/synctest"
	"time"

	"namesrv/fsm"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

func TestRememberedPartsAreBounded(t *testing.T) {
	const topics, room = 100, spareParts + 100/topicsPerPart
	var s senderState
	for id := range uint64(10_000) {
		s.store(id+1, tablePart{}, topics)
		s.store(0, tablePart{verdict: unchanged}, topics)
	}
	if n := len(s.recent) + len(s.older); n > 2*room {
		t.Errorf("%d parts are remembered, want at most %d", n, 2*room)
	}
	if p, _ := s.find(0); p.verdict != unchanged {
		t.Error("a part that is in use was forgotten")
	}
}

func TestPartsShareAReadIndex(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var rs repeatCache
		conn := new(remoting.Conn)
		partOf := func(id uint64, size int) *registration {
			return &registration{req: &protocol.Command{Body: make([]byte, size)}, from: conn, part: id}
		}
		check := func(what string, r *registration, want bool) {
			t.Helper()
			if got := rs.continuesRound(r); got != want {
				t.Errorf("%s continues the round: %t, want %t", what, got, want)
			}
		}
		first, state := partOf(1, largePart), store.NewTables().State()
		rs.accepted(first, state, false)
		check("a part after one without a read index", partOf(2, largePart), false)

		first.confirmed = time.Now()
		rs.accepted(first, state, false)
		check("the next part", partOf(2, largePart), true)
		check("the same part", partOf(1, largePart), false)
		check("an incremental registration", partOf(2, largePart-1), false)

		time.Sleep(roundTime) // virtual time
		rs.accepted(partOf(2, largePart), state, false)
		check("a late part", partOf(3, largePart), false)
	})
}

// A restore resets the stored version. If a peer skipped versions on top of that, it could not notice a second restore.
func TestNoVersionIsSkippedAfterARestore(t *testing.T) {
	s := senderState{recent: map[uint64]tablePart{1: {}}, countsParts: true, isRepeating: true}
	s.last.Counter = 7
	next := &registration{part: 1, version: protocol.DataVersion{Counter: 8, Timestamp: 8}}
	if !s.maySkip(next, &fsm.RegisteredBroker{DataVersion: protocol.DataVersion{Counter: 5, Timestamp: 5}}) {
		t.Error("a repeated part is logged")
	}
	if s.maySkip(next, new(fsm.RegisteredBroker)) {
		t.Error("the first part after a restore is not logged")
	}
}
