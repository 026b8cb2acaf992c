package cluster

import (
	"testing"
	"time"

	"namesrv/cluster/transport"
)

// TestReadsDoNotUseARunningRound promises that a read never relies on a read-index round that began before the read arrived.
// In between, another leader could have committed something that the read must see.
func TestReadsDoNotUseARunningRound(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes, rs := relayedThree(t, func(cfgs []Config) {
			for i := range cfgs {
				cfgs[i].Profile.RoundTrip = 10 * time.Second // no round may time out while answers are held back
			}
		})
		leader, _ := leaderOf(t, nodes...)
		held := func(response bool) int {
			n := 0
			for _, other := range nodes {
				n += rs.countPackets(hold, packet{from: leader.cfg.NodeID, to: other.cfg.NodeID, msg: transport.KindTerm, response: response})
			}
			return n
		}
		read := func() chan error {
			ended := make(chan error, 1)
			leader.AfterReadIndex(func(err error) { ended <- err })
			return ended
		}

		rs.set(func(p packet) fate {
			if p.msg == transport.KindTerm && p.response {
				return hold
			}
			return pass
		})
		first := read()
		eventually(t, "both voters have answered the first round", func() bool { return held(true) >= 2 })
		second := read()

		rs.set(func(p packet) fate {
			if p.msg == transport.KindTerm && !p.response {
				return hold
			}
			return pass
		})
		rs.sendDelayed()
		if err := <-first; err != nil {
			t.Fatal(err)
		}
		eventually(t, "the voters are asked again", func() bool { return held(false) >= 2 })
		select {
		case err := <-second:
			t.Errorf("the second read has used the first round: %v", err)
		default:
		}
		rs.set(nil)
		rs.sendDelayed()
		if err := <-second; err != nil {
			t.Error(err)
		}
	})
}
