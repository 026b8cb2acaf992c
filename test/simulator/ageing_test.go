package simulator

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"

	"namesrv/fsm/fsmpb"
	"namesrv/internal/testutil/rocketmq"
)

// TestAgeing replaces brokers, topics, clients and peers with ones that have new names, while the history overflows.
func TestAgeing(t *testing.T) {
	const young, old = 12, 120 // generations
	finished := false
	playUntil(t, 3600, threePeers, step("age", func(w *world) func() {
		a := &ageing{story: story{w, w.net.AddHost("invented", 0)}}
		a.admin("PATCH", "/v1/config", `{"maxHistoryBytes":"20000"}`)
		a.ageTo(young)
		before := a.tableBytes()
		a.ageTo(old)
		after := a.tableBytes()
		t.Logf("the tables had %d bytes, and now have %d", before, after)
		a.check(after <= before+before/20, "the tables have grown from %d to %d bytes", before, after)
		a.wait(150) // some findings appear only when a problem lasts
		for _, p := range a.peers {
			var found []struct{ Rule, Title string }
			ok := p.get("/v1/findings", &found)
			a.check(ok && len(found) == 0, "%s finds %v", p, found)
			a.shows(p, "/v1/verdict", "Serving, no problems found")
		}
		finished = w.ctx.Err() == nil
		a.end()
		return nil
	}).At(60)) // once the broker of the layout has registered
	if !finished {
		t.Error("the run ended before the last check")
	}
}

// ageing is a story about a fleet of two brokers, of which each generation replaces the older one.
type ageing struct {
	story
	generation int
	fleet      []pod
}

type pod struct {
	rocketmq.Registration
	lines []line
}

func (a *ageing) admin(method, path, body string) []byte {
	text, ok := a.peers[0].http(method, path, body)
	a.check(ok, "%s %s: %s", method, path, text)
	return text
}

func (a *ageing) ageTo(generation int) {
	for a.generation < generation && a.ctx.Err() == nil {
		a.generation++
		a.startPod()
		if len(a.fleet) > 2 {
			a.retire(a.fleet[0])
			a.fleet = a.fleet[1:]
		}
		if a.generation%12 == 0 {
			a.addAndRemovePeer()
		}
	}
}

// startPod starts a broker and a client on a new host. Every two generations share a new first topic.
func (a *ageing) startPod() {
	b := invent(100+a.generation, 2*time.Minute)
	b.Topics = slices.Concat([]string{fmt.Sprintf("job-%03d", (a.generation+1)/2)}, builtInTopics)
	for i := range 20 {
		b.Topics = append(b.Topics, fmt.Sprint("shared-", i))
	}
	a.host = a.net.AddHost(b.Broker, 0)
	a.fleet = append(a.fleet, pod{b, a.renewAt(b, 30, a.peers...)})
	closeLines(a.dial(a.peers[0]).send(rocketmq.RouteOf(b.Topics[0])))
}

// retire stops a broker, or lets it die and forgets it. It deletes a topic without brokers like mqadmin.
func (a *ageing) retire(p pod) {
	if a.generation%12 == 3 {
		closeLines(p.lines...)
		a.see(closedLimit, a.peers[:1], unlisted(p.Addr))
		a.admin("POST", "/v1/brokers/"+p.Broker+"/forget-topics", "")
	} else {
		for _, l := range p.lines {
			closeLines(l.send(p.Unregister()))
		}
	}
	if p.Topics[0] == a.fleet[1].Topics[0] {
		return
	}
	fields := map[string]string{"topic": p.Topics[0], "clusterName": p.Cluster}
	closeLines(a.dial(a.peers[0]).send(&rocketmq.Frame{Code: rocketmq.CodeDeleteTopic, Fields: fields}))
}

func (a *ageing) addAndRemovePeer() {
	p := a.newPeer(a.generation)
	p.start()
	a.changeMembers(p.join)
	a.admin("DELETE", "/v1/kv/joined/"+p.name, "") // written by join
	a.admin("DELETE", "/v1/members/"+p.name, "")
	p.end(killed)
}

// tableBytes returns the size of a backup without the latest 4,096 deletions, which are a bounded log like the history.
func (a *ageing) tableBytes() (size int) {
	backup := bytes.NewReader(a.admin("GET", "/v1/snapshot", ""))
	err := protodelim.UnmarshalFrom(backup, new(fsmpb.Header))
	for err == nil && backup.Len() > 0 {
		record := new(fsmpb.Record)
		err = protodelim.UnmarshalFrom(backup, record)
		if meta := record.GetMeta(); meta != nil {
			meta.Deletions = nil
		}
		size += proto.Size(record)
	}
	a.check(err == nil, "the backup is unreadable: %v", err)
	return size
}
