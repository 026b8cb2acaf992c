package register

import "testing"

func TestRememberedPartsAreBounded(t *testing.T) {
	const topics, room = 100, spareParts + 100/topicsPerPart
	var s sender
	for id := range uint64(10_000) {
		s.store(id+1, part{}, topics)
		s.store(0, part{verdict: unchanged}, topics)
	}
	if n := len(s.recent) + len(s.older); n > 2*room {
		t.Errorf("%d parts are remembered, want at most %d", n, 2*room)
	}
	if p, _ := s.find(0); p.verdict != unchanged {
		t.Error("a part that is in use was forgotten")
	}
}
