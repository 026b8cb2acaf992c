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
		in := inventories{byGroup: map[string]*inventory{who.broker: v}}
		send := func(c *remoting.Conn, topic string) {
			reg := &fsm.Registration{Topics: []protocol.TopicConfig{{Name: topic}, {Name: "other"}}}
			in.arrived(c, who.key(), nil)
			if c == main || !isRefused {
				in.accepted(&registration{who: who, from: c, reg: reg})
			}
		}
		send(main, builtInTopics[0])
		send(aside, "aside")
		send(main, builtInTopics[0])
		if v.round.isComplete() == isRefused {
			t.Errorf("part refused: %t, round complete: %t", isRefused, v.round.isComplete())
		}
	}
}
