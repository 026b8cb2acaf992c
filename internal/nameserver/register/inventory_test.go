package register

import (
	"testing"

	"namesrv/fsm"
	"namesrv/fsm/table"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// A part that was refused is missing from the round, whichever connection it came over. Its topics must not count as deleted.
func TestRefusedPartOnAnotherConnectionLeavesAGap(t *testing.T) {
	who := brokerID{cluster: "c", broker: "b", addr: "127.0.0.1:10911"}
	main, aside := new(remoting.Conn), new(remoting.Conn)
	for _, isRefused := range []bool{false, true} {
		v := &inventory{unseen: table.NameSet{}.With([]table.NameChange{{Name: "deleted", Add: true}})}
		v.tables = make(map[*remoting.Conn]sentTable)
		g := &groupInventory{byBroker: map[string]*inventory{who.key(): v}}
		in := inventories{state: fsm.New().State, byGroup: map[string]*groupInventory{who.broker: g}}
		send := func(c *remoting.Conn, topic string) {
			reg := &fsm.Registration{Topics: []protocol.TopicConfig{{Name: topic}, {Name: "other"}}}
			in.arrived(who.key(), c, 0)
			if c == main || !isRefused {
				in.accepted(&registration{req: new(protocol.Command), who: who, from: c, reg: reg}, false)
			}
		}
		send(main, builtInTopics[0])
		send(aside, "aside")
		send(main, builtInTopics[0])
		if isComplete := v.missing.Has("deleted"); isComplete == isRefused {
			t.Errorf("part refused: %t, cycle complete: %t", isRefused, isComplete)
		}
	}
}
