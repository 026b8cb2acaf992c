package nameserver

import (
	"net"
	"testing"
	"time"

	"namesrv/nameserver/peerpb"
	"namesrv/remoting/protocol"
)

// TestUnreadHeartbeatsCount promises that a broker does not look silent while this peer is too busy to read its
// heartbeats. An open connection alone is no sign of life.
func TestUnreadHeartbeatsCount(t *testing.T) {
	r, b := newRig(t), master("t1", "t2")
	nc, err := net.Dial("tcp", r.addr)
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	send := func(req *protocol.Command) {
		if _, err := nc.Write(protocol.AppendFrame(nil, req)); err != nil {
			t.Fatal(err)
		}
	}
	looksAlive := func() bool {
		return r.sessions.answerQuestion(&peerpb.Question{Brokers: []string{b.key()}}).Brokers[0].GetHeardAgoMillis() < 60_000
	}
	forgetRequests := func() (found bool) {
		r.sessions.mu.Lock()
		defer r.sessions.mu.Unlock()
		e := r.sessions.byBroker[b.key()]
		found, e.heard = e.heard >= 0, -time.Hour
		return found
	}
	send(b.request())
	_ = nc.SetDeadline(time.Now().Add(time.Minute))
	if _, err := nc.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	forgetRequests()
	r.server.Pause(func() {
		heartbeat := &protocol.Command{Code: protocol.BrokerHeartbeat, ExtFields: b.unregister()}
		send(heartbeat)
		r.eventually("the server reads one heartbeat, and then waits", forgetRequests)
		if looksAlive() {
			t.Fatal("a silent broker looks alive")
		}
		send(heartbeat)
		r.eventually("an unread heartbeat counts", looksAlive)
		if shown := r.sessions.answerQuestion(&peerpb.Question{Brokers: []string{b.key()}}).Brokers[0].RequestAgoMillis; shown < 60_000 {
			t.Errorf("operators see a request %d ms ago, which the server has not read", shown)
		}
	})
}
