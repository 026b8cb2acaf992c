package nameserver

import (
	"fmt"
	"strconv"
	"testing"

	"namesrv/remoting/protocol"
)

// fleetRequests returns the registrations of a fleet in which ten brokers share 10,000 topics.
func fleetRequests(brokers int) (requests []*protocol.Command) {
	for cluster := range brokers / 10 {
		b := broker{cluster: strconv.Itoa(cluster), counter: 1}
		for i := range 10_000 {
			b.topics = append(b.topics, fmt.Sprintf("topic-%03d-%06d", cluster, i))
		}
		table := b.request()
		for i := range 10 {
			req := broker{cluster: b.cluster, name: fmt.Sprintf("broker-%d-%d", cluster, i), addr: fmt.Sprintf("10.0.%d.%d:10911", cluster, i)}.request()
			req.Body, req.ExtFields["bodyCrc32"] = table.Body, table.ExtFields["bodyCrc32"]
			requests = append(requests, req)
		}
	}
	return requests
}

// BenchmarkFleet measures the work for 300 brokers with 10,000 topics each, without Raft.
func BenchmarkFleet(b *testing.B) {
	requests := fleetRequests(300)
	var r *rig
	register := func(c *client) {
		for _, req := range requests {
			if res := c.send(req); res.Code != protocol.Success {
				b.Fatal(res.Remark)
			}
		}
	}
	start := func() { r = newRig(b); register(r.dial()) }
	run := func(name string, step func()) {
		b.Run(name, func(b *testing.B) {
			if r == nil && name != "start" {
				start()
			}
			b.ReportAllocs()
			for b.Loop() {
				step()
			}
		})
	}
	run("start", start)
	run("repeat", func() { register(r.dial()) })
	run("checksum", func() { _, _ = r.tables.State().Checksum() })
	next := 0
	run("route", func() {
		next = (next + 7919) % 300_000
		_, _, _ = r.service.Route(b.Context(), fmt.Sprintf("topic-%03d-%06d", next/10_000, next%10_000))
	})
}
