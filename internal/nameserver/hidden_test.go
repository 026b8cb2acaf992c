package nameserver

import (
	"testing"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// TestHiddenBrokerMustRegisterAgain has a peer that has just rejoined, and still hides a broker that was silent.
func TestHiddenBrokerMustRegisterAgain(t *testing.T) {
	s := newSplitter(t)
	changed := func() string {
		version := s.want(protocol.Success, protocol.QueryDataVersion, s.unregister()).Body
		return s.want(protocol.Success, protocol.QueryDataVersion, s.unregister(), version...).ExtFields["changed"]
	}
	s.rounds(2)
	changed() // the first query on a connection requests the table
	s.parts = s.parts[:1]
	if s.rounds(1); changed() != "false" {
		t.Fatal("a routed broker must register again")
	}
	removal := fsm.Removal{Key: s.key(), LogIndex: s.r.tables.State().RegisteredByKey(s.key()).LogIndex}
	arrival := s.r.service.ArrivalOf(t.Context())
	if _, err := s.r.tables.Overlay.Add(fsm.RemoveBrokers([]fsm.Removal{removal}).Encode(fsm.Level), arrival, true); err != nil {
		t.Fatal(err)
	}
	if changed() != "true" {
		t.Error("a hidden broker need not register again")
	}
}
