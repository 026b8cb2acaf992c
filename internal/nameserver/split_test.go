package nameserver

import (
	"fmt"
	"slices"
	"testing"

	"namesrv/remoting/protocol"
)

// splitter is a broker of RocketMQ 5.5.1 with enableSplitRegistration.
type splitter struct {
	*client
	broker
	parts [][]string
}

// newSplitter returns a broker that has registered until the peer knows its parts.
func newSplitter(t *testing.T) *splitter {
	s := &splitter{client: newRig(t).dial(), broker: master(), parts: [][]string{
		{"OFFSET_MOVED_EVENT", "a"}, {"x", "y"}, {"z"},
	}}
	s.rounds(3)
	return s
}

// rounds sends the whole table several times, and returns how many log entries that has caused.
func (s *splitter) rounds(n int) (entries int) {
	before := s.r.raft.entries()
	for range n {
		for _, part := range s.parts {
			s.counter++
			s.topics = part
			s.register(s.broker)
		}
	}
	return s.r.raft.entries() - before
}

func (s *splitter) isWritable(topic string) bool {
	return s.r.tables.State().Topic(topic).Queues[0].Settings.Perm == 6
}

func (s *splitter) wipe() {
	s.want(protocol.Success, protocol.WipeWritePermOfBroker, fields{"brokerName": s.name})
}

func TestUnchangedPartsAreNotLogged(t *testing.T) {
	for _, deletes := range []string{"false", "true"} {
		s := newSplitter(t)
		if err := s.r.service.SetSettings(t.Context(), fields{"deleteTopicWithBrokerRegistration": deletes}); err != nil {
			t.Fatal(err)
		}
		if n := s.rounds(5); n != 0 {
			t.Errorf("deletes %s: %d log entries for an unchanged table", deletes, n)
		}
		s.parts[1] = []string{"x", "y", "new"}
		if s.rounds(1); s.r.tables.State().Topic("new") == nil {
			t.Errorf("deletes %s: the new topic has no route", deletes)
		}
		if n := s.rounds(5); n != 0 {
			t.Errorf("deletes %s: %d log entries after the change", deletes, n)
		}
	}
}

func TestQueryDataVersionKnowsSkippedVersions(t *testing.T) {
	s := newSplitter(t)
	s.rounds(2)
	s.want(protocol.Success, protocol.QueryDataVersion, s.unregister(), []byte(`{"counter":0}`)...) // requests a table
	s.parts = s.parts[:1]
	s.rounds(1)
	latest := fmt.Sprintf(`{"counter":%d,"stateVersion":0,"timestamp":5}`, s.counter)
	stored := s.r.tables.State().RegisteredByKey(s.key()).DataVersion.AppendJSON(nil)
	for queried, want := range map[string]string{latest: "false", string(stored): "true"} {
		res := s.want(protocol.Success, protocol.QueryDataVersion, s.unregister(), []byte(queried)...)
		if res.ExtFields["changed"] != want || string(res.Body) != latest {
			t.Errorf("asked for %s: changed=%s with %s, want %s with %s", queried, res.ExtFields["changed"], res.Body, want, latest)
		}
	}
}

// TestOnlyANewVersionEndsAWipe: as with Apache's server, a repeated version does not, even if it was never logged.
func TestOnlyANewVersionEndsAWipe(t *testing.T) {
	s := newSplitter(t)
	s.rounds(1)
	s.wipe()
	if s.register(s.broker); s.isWritable("z") {
		t.Error("a repeated data version has ended the wipe")
	}
	s.rounds(4)
	s.wipe()
	if s.rounds(1); !s.isWritable("a") || !s.isWritable("x") || !s.isWritable("z") {
		t.Error("new data versions have not ended the wipe")
	}
}

func TestCounterBelowASkippedOneShowsALostStore(t *testing.T) {
	s := newSplitter(t)
	s.rounds(5)
	s.counter, s.parts = s.r.tables.State().RegisteredByKey(s.key()).DataVersion.Counter+1, s.parts[:1]
	s.rounds(1)
	var lost []string
	for _, topic := range s.r.tables.State().Lost(s.name) {
		lost = append(lost, topic.Name)
	}
	if want := []string{"x", "y", "z"}; !slices.Equal(lost, want) {
		t.Errorf("lost %q, want %q", lost, want)
	}
}

// TestUnexpectedVersionsAreLogged: elections depend on the state version, and journals are ordered by the versions of
// changes that a peer may have missed.
func TestUnexpectedVersionsAreLogged(t *testing.T) {
	for name, change := range map[string]func(*splitter){
		"a new state version": func(s *splitter) { s.epoch++ },
		"a gap":               func(s *splitter) { s.counter++ },
	} {
		s := newSplitter(t)
		change(s)
		want := protocol.DataVersion{StateVersion: s.epoch, Counter: s.counter + 1, Timestamp: 5}
		s.rounds(1)
		if got := s.r.tables.State().RegisteredByKey(s.key()).DataVersion; got != want {
			t.Errorf("after %s, the stored version is %+v, want %+v", name, got, want)
		}
	}
}

// TestIncrementalVersionsAreLogged has a broker that does not split, and a script that keeps applying the same topic
// settings. The broker will repeat its last version, which all peers must then know, even after a restart.
func TestIncrementalVersionsAreLogged(t *testing.T) {
	s := &splitter{client: newRig(t).dial(), broker: master("OFFSET_MOVED_EVENT", "a"), parts: [][]string{{"a"}}}
	s.register(s.broker)
	if n := s.rounds(5); n != 5 {
		t.Errorf("%d log entries for 5 new versions", n)
	}
}
