package store

import (
	"fmt"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/remoting/protocol"
)

// TestDisplacedBrokerStaysHidden has three successive masters whose registrations all wait for the log, and then reach
// the journal in any order. When the last master stops, none of its predecessors may return.
func TestDisplacedBrokerStaysHidden(t *testing.T) {
	for _, order := range [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}} {
		t.Run(fmt.Sprint(order), func(t *testing.T) {
			c, began := NewTables().Copy, time.Now().Add(-time.Minute)
			add := func(command []byte, second int) {
				arrival := Arrival{at: began.Add(time.Duration(second) * time.Second)}
				if res, err := c.Add(command, arrival, false); err != nil || res.Code != protocol.Success {
					t.Fatal(res, err)
				}
			}
			for _, i := range order {
				add(fsm.EncodeRegister(&fsm.Registration{
					Cluster: "c", Broker: "b", Addr: fmt.Sprintf("host%d:1", i), HasTable: true,
					Topics: []protocol.TopicConfig{{Name: "shared"}, {Name: fmt.Sprint("topic", i)}},
				}), i)
			}
			key := fsm.Key("c", "b", "host2:1")
			last := c.State().LiveByKey(key)
			if last == nil {
				t.Fatal("the last master is not registered")
			}
			add(fsm.EncodeRemove([]fsm.Removal{{Key: key, Registered: last.Registered}}), len(order))
			for _, l := range c.buildLocked().state.Lives() {
				t.Errorf("%s is still registered", l.Addr)
			}
		})
	}
}
