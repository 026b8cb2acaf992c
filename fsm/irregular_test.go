package fsm

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"namesrv/remoting/protocol"
)

// irregularTable returns the registration of a group that has a random half of 10,000 topics.
func irregularTable(group int) *Registration {
	name := fmt.Sprintf("broker-%04d", group)
	r := &Registration{Cluster: "C", Broker: name, Addr: name + ":1", HasTable: true}
	random := rand.New(rand.NewPCG(uint64(group), 0))
	for topic := range 10_000 {
		if queues := int32(4) << random.IntN(3); random.IntN(2) == 0 {
			r.Topics = append(r.Topics, protocol.TopicConfig{
				Name: fmt.Sprintf("topic-%010d", topic), ReadQueueNums: queues, WriteQueueNums: queues, Perm: 6,
			})
		}
	}
	return r
}

// BenchmarkIrregular applies commands to a fleet in which no two topics share their list of queue entries.
func BenchmarkIrregular(b *testing.B) {
	for _, groups := range []int{40, 160} {
		w := newWorld(b)
		var third []Removal
		for group := range groups {
			r := irregularTable(group)
			if w.register(r); group%3 == 2 {
				third = append(third, Removal{Key: Key(r.Cluster, r.Broker, r.Addr), LogIndex: w.index})
			}
		}
		r := irregularTable(len(third)/2*3 + 2)
		for name, commands := range map[string][]Proposal{
			"wipe and undo": {WipeWrite(r.Broker), AddWrite(r.Broker)},
			"restart":       {RemoveBrokers(third[len(third)/2:][:1]), RegisterBroker(r)},
			"a third die":   {RemoveBrokers(third)},
		} {
			b.Run(fmt.Sprintf("%d groups/%s", groups, name), func(b *testing.B) {
				for b.Loop() {
					if after, err := w.state().After(commands...); err != nil || after.topics.Revision() == w.state().topics.Revision() {
						b.Fatal("no topic has changed:", err)
					}
				}
			})
		}
	}
}
