package nameserver

import (
	"fmt"
	"testing"
	"time"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/remoting/protocol"
)

func (r *rig) clientList(q *peerpb.ListClients) []*peerpb.Client {
	return r.sessions.clients.List(q).Clients
}

func TestClientsAreRemembered(t *testing.T) {
	r := newRig(t)
	c := r.dial()
	c.register(master("T", "U"))
	for _, topic := range []string{"T", "U", "Missing", "T"} {
		c.call(protocol.GetRouteInfoByTopic, fields{"topic": topic})
	}
	list := r.clientList(&peerpb.ListClients{})
	if len(list) != 1 || fmt.Sprintf("%s", list[0].Topics) != "[Missing T U]" || !list[0].Connected || list[0].Listener != "default" {
		t.Fatalf("got %v", list)
	}
	if list := r.clientList(&peerpb.ListClients{Unknown: true}); len(list) != 1 || fmt.Sprintf("%s", list[0].Topics) != "[Missing]" {
		t.Errorf("unknown topics: got %v", list)
	}
	if used := r.sessions.clients.Used(&peerpb.ListUsed{WithinMillis: 60_000}).Topics; len(used) != 2 {
		t.Errorf("%d topics are used, want T and U", len(used))
	}
	if list := r.clientList(&peerpb.ListClients{Topic: "V"}); len(list) != 0 {
		t.Errorf("clients of another topic: got %v", list)
	}
}

// TestRestartedClientsShareAnEntry promises that a client program cannot fill the memory of the name server by
// restarting again and again.
func TestRestartedClientsShareAnEntry(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	for i := range 10 {
		c := r.dial()
		c.call(protocol.GetRouteInfoByTopic, fields{"topic": fmt.Sprint("T", i%3)})
		c.Close()
	}
	for end := time.Now().Add(10 * time.Second); ; time.Sleep(time.Millisecond) {
		list := r.clientList(&peerpb.ListClients{})
		if len(list) == 1 && len(list[0].Topics) == 3 && !list[0].Connected {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("got %v, want one client with three topics", list)
		}
	}
}
