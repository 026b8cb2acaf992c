package simulator

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// queryPause is the average time between two route queries at each peer.
const queryPause = time.Second

// route is a response to a route query. It has no groups if the peer has answered with an error.
type route struct {
	reply
	topic string
	*routeBody
}

type routeBody struct {
	ids      map[string]int  // by the address of the broker
	writable map[string]bool // by the name of the group
	masters  map[string]string
	queues   map[string][2]int // read and write queues
}

// isUpToDate reports whether the peer gives the response as linearizable.
func (r route) isUpToDate() bool {
	return r.isOK() && !r.isIsolated() || r.Code == rocketmq.TopicNotExist
}

// queryRoutes asks a peer for routes until the run ends: mostly for the one with all brokers.
func (p *peer) queryRoutes() {
	w := p.w
	for w.sleep(w.ctx, queryPause/2+w.upTo(queryPause)) {
		p.queryRoute(sharedTopic)
		g := pick(w.rng, w.groups)
		own := slices.Concat(g.topics[1:], g.reset.lost, slices.Sorted(maps.Keys(g.deleted)))
		if !g.lmq.IsZero() {
			own = append(own, g.lmqTopic())
		}
		if len(own) > 1 || g.queues != 0 {
			p.queryRoute(pick(w.rng, own))
		}
	}
}

const (
	rushPause   = 50 * time.Millisecond // average time between two queries; short enough to renew a lease in time
	longestRush = time.Second           // limits the cost of a write that hangs
)

// rush keeps peers busy enough to hold read leases. Its result must be called right after a write: it queries each
// peer once more, when a lease that was not revoked would give a stale response.
func (w *world) rush(peers ...*peer) (end func()) {
	until := time.Now().Add(longestRush)
	for _, p := range peers {
		w.spawn(func() {
			p.queryRoute(sharedTopic) // the second query requests the lease
			for w.ctx.Err() == nil && time.Now().Before(until) {
				p.queryRoute(sharedTopic)
				w.sleep(w.ctx, rushPause/2+w.upTo(rushPause))
			}
		})
	}
	w.sleep(w.ctx, w.upTo(2*rushPause)) // sometimes so short that the write races with the grants
	return func() {
		until = time.Now()
		w.queryAtOnce(peers)
	}
}

// queryAtOnce queries peers in the background.
func (w *world) queryAtOnce(peers []*peer) {
	for _, p := range peers {
		w.spawn(func() {
			if w.sleep(w.ctx, time.Microsecond) { // the checks ignore a write of the same instant
				p.queryRoute(sharedTopic)
			}
		})
	}
}

func (p *peer) queryRoute(topic string) {
	run, stored := p.run, p.w.stored
	response := p.client.call(p, rocketmq.RouteOf(topic))
	if run == nil || run != p.run {
		return
	}
	if p.paused.After(response.queried.Add(-sampleTime)) {
		p.w.checkAfterPause(response, topic)
		return
	}
	p.w.checkResponded(response)
	if response.Frame == nil {
		return
	}
	r := route{response, topic, p.w.parseRoute(response.Body)}
	if r.isUpToDate() {
		p.wasCurrent, p.hadStored = time.Now(), stored
	}
	p.w.checkRoute(r)
}

// parseRoute remembers its results, because most answers repeat.
func (w *world) parseRoute(body []byte) *routeBody {
	if known := w.bodies[string(body)]; known != nil {
		return known
	}
	var parsed struct {
		BrokerDatas []struct {
			BrokerName  string
			BrokerAddrs map[int]string
		}
		QueueDatas []struct {
			BrokerName                    string
			Perm                          int
			ReadQueueNums, WriteQueueNums int
		}
	}
	_ = json.Unmarshal(body, &parsed) // a response that cannot be read lists no broker
	r := &routeBody{make(map[string]int), make(map[string]bool), make(map[string]string), make(map[string][2]int)}
	for _, g := range parsed.BrokerDatas {
		r.masters[g.BrokerName] = g.BrokerAddrs[0]
		for id, addr := range g.BrokerAddrs {
			r.ids[addr] = id
		}
	}
	for _, q := range parsed.QueueDatas {
		r.writable[q.BrokerName] = q.Perm&2 != 0
		r.queues[q.BrokerName] = [2]int{q.ReadQueueNums, q.WriteQueueNums}
	}
	w.bodies[string(body)] = r
	return r
}

// queryOthers asks a peer for everything but routes, until the run ends.
func (p *peer) queryOthers() {
	w := p.w
	for w.sleep(w.ctx, w.upTo(10*time.Second)) {
		p.readValue()
		if g := pick(w.rng, w.groups); g.Mode == Controlled {
			w.checkElected(g, p.client.call(p, rocketmq.GroupMember{Group: g.name}.Info()))
		}
		w.checkDoctor(p)
	}
}

func (p *peer) readValue() {
	least := p.w.stored
	p.w.checkValue(least, p.client.call(p, rocketmq.GetKV(cluster, "counter")))
}

// padding makes the values larger than a packet.
var padding = strings.Repeat(" ", 1500)

// writeValues counts up a KV value until the run ends, and reads it at another peer at once. It pauses in half of the minutes,
// because a peer notices a broken disk only when it writes.
func (w *world) writeValues() {
	for turn := 0; w.sleep(w.ctx, w.upTo(4*time.Second)); turn++ {
		if w.failingSince.IsZero() && w.rng.IntN(30) == 0 {
			w.sleep(w.ctx, time.Minute)
		}
		p := w.peers[turn%len(w.peers)]
		if !w.failingSince.IsZero() && len(w.majority) > 0 {
			p = w.majority[turn%len(w.majority)]
		}
		isStored := false
		w.inTurn(w.counterTurn, func() { isStored = p.writeValue() })
		if isStored {
			pick(w.rng, w.peers).readValue()
		}
	}
}

// writeValue increments the KV counter, and reports whether reads must return the new value. The caller must have
// the counter's turn.
func (p *peer) writeValue() bool {
	w := p.w
	w.written++
	response := p.put(cluster, "counter", strconv.Itoa(w.written)+padding)
	w.checkWrite(response)
	if mayBeOnItsWay := response.over != nil && response.Frame == nil; mayBeOnItsWay {
		w.sleep(w.ctx, time.Until(response.queried.Add(writeLifetime))) // the counter has no concurrent writes
	}
	if !response.isOK() || w.written <= w.lostUpTo {
		return false
	}
	w.stored = w.written
	return true
}

// put writes a KV entry, and records the write and its outcome in the timeline.
func (p *peer) put(namespace, key, value string) reply {
	write := fmt.Sprintf("put %s/%s=%s at %s", namespace, key, strings.TrimSpace(value), p)
	p.w.timeline.add("kv", write)
	response := p.client.call(p, rocketmq.PutKV(namespace, key, value))
	p.w.timeline.add("kv", fmt.Sprintf("%s: %s", write, response))
	return response
}
