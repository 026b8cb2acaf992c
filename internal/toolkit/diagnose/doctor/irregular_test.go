package doctor

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/toolkit/diagnose/dryrun"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

// irregularFleet returns 300 groups and 10,000 topics, each on a random 90 % of them. A tenth are ordered.
func irregularFleet(b *testing.B) *fsm.State {
	commands := []fsm.Proposal{fsm.ChangeSettings(map[string]string{"orderMessageEnable": "true"})}
	random, orders := rand.New(rand.NewPCG(1, 0)), make(map[string][]string)
	for group := range 300 {
		name := fmt.Sprintf("broker-%04d", group)
		r := &fsm.Registration{Cluster: "C", Broker: name, Addr: name + ":1", HasTable: true}
		for i := range 10_000 {
			topic, queues := fmt.Sprintf("topic-%010d", i), int32(4)<<random.IntN(3)
			if random.IntN(10) == 0 {
				continue
			}
			r.Topics = append(r.Topics,
				protocol.TopicConfig{Name: topic, ReadQueueNums: queues, WriteQueueNums: queues, Perm: 6})
			if i%10 == 0 {
				orders[topic] = append(orders[topic], fmt.Sprint(name, ":", queues))
			}
		}
		commands = append(commands, fsm.RegisterBroker(r))
	}
	for topic, entries := range orders {
		commands = append(commands, fsm.PutKV(fsm.OrderNamespace, topic, strings.Join(entries, ";")))
	}
	state, err := fsm.New().State().After(commands...)
	if err != nil {
		b.Fatal(err)
	}
	return state
}

func BenchmarkIrregular(b *testing.B) {
	const broker = "broker-0150"
	kept := fleet.Of(irregularFleet(b))
	kept.Failing()
	for name, run := range map[string]func(){
		"judge": func() { fleet.Of(kept.State()).Failing() },
		"count": func() { kept.State().CountTopics() },
		"usage": func() { kept.Usage(broker) },
		"drain": func() { _, _ = dryrun.Of(kept, api.Operation{Action: api.ActionDrain, Name: broker}) },
		"evict": func() { _, _ = dryrun.Of(kept, api.Operation{Action: api.ActionEvict, Name: broker + ":1"}) },
		"rules": func() {
			in := &findings.Input{Now: time.Now()}
			addTables(in, kept, kept.State(), liveness.Contacts{})
			new(findings.FirstSeen).Check(in)
		},
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				run()
			}
		})
	}
}
