package simulator

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/simulator/network"
)

// ownCheck is the promise of a check that only one test makes.
const ownCheck Promise = "see the comment of the test"

// story is a step that sends single requests and waits for their effects. It can invent brokers, whose connections it opens and
// closes one by one. The checks of promises.go go on meanwhile, but know only the brokers of the layout.
type story struct {
	*world
	host *network.Host // of the invented brokers
}

// threePeers is the layout for a story that invents its brokers.
var threePeers = Layout{Voters: 3, Groups: []Group{{}}}

// playStory runs a story that begins at the given second.
func playStory(t *testing.T, layout Layout, at float64, do func(story)) Result {
	t.Helper()
	return play(t, layout, step("story", func(w *world) func() {
		do(story{w, w.net.AddHost("invented", 0)})
		return nil
	}).At(at))
}

func (s story) check(holds bool, what ...any) { s.expect(ownCheck, holds, "", what...) }

// wait returns false if the run has ended.
func (s story) wait(seconds float64) bool { return s.sleep(s.ctx, duration(seconds)) }

// within waits for a condition, and fails if that takes longer than the given seconds.
func (s story) within(seconds float64, what string, holds func() bool) {
	limit := time.Now().Add(duration(seconds))
	for !holds() && !time.Now().After(limit) && s.wait(min(max(seconds/50, 0.01), 0.2)) {
	}
	s.check(!time.Now().After(limit), "not within %.4g s: %s", seconds, what)
}

// begin starts faults now. They last until the result is called.
func (s story) begin(faults ...Step) (end func()) {
	var undo []func()
	s.settle()
	for _, fault := range faults {
		s.observe()
		undo = append(undo, s.apply(fault))
	}
	s.observe()
	return func() {
		s.settle()
		for _, do := range undo {
			if s.observe(); do != nil && s.ctx.Err() == nil {
				do()
			}
		}
		s.observe()
	}
}

// stopPeer sends SIGTERM to a peer, and waits until it has exited.
func (s story) stopPeer(p *peer) (restart func()) {
	run := p.run
	restart = s.begin(Stop(p.name))
	s.within(10, p.name+" exits", func() bool { return run.alive.Err() != nil })
	return restart
}

// metric returns the value of a metric without labels, or -1.
func (s story) metric(p *peer, name string) float64 {
	text, _ := p.http("GET", "/metrics", "")
	found := regexp.MustCompile(`\n` + name + ` (\S+)`).FindSubmatch(text)
	if found == nil {
		return -1
	}
	value, _ := strconv.ParseFloat(string(found[1]), 64)
	return value
}

func (s story) isReady(p *peer) bool {
	_, ok := p.http("GET", "/readyz", "")
	return ok
}

func (s story) awaitReady(peers ...*peer) {
	for _, p := range peers {
		s.within(30, p.name+" is ready", func() bool { return s.isReady(p) })
	}
}

func (s story) awaitIsolated(p *peer) {
	s.within(30, p.name+" is alone", func() bool { return s.metric(p, "namesrv_alone") == 1 })
}

// roles waits until all peers are ready. It returns one that is the "leader" or a "follower", and the others with the leader first.
func (s story) roles(role string) (chosen *peer, others []*peer) {
	s.awaitReady(s.peers...)
	at := max(0, slices.IndexFunc(s.peers, func(p *peer) bool { return s.metric(p, "namesrv_raft_is_leader") == 1 }))
	chosen, others = s.peers[at], slices.Delete(slices.Clone(s.peers), at, at+1)
	if role == "follower" {
		chosen, others[0] = others[0], chosen
	}
	return chosen, others
}

// invent returns the registration of a broker with two topics, of which the first has its name. Nobody can connect to its address.
func invent(number int, timeout time.Duration) rocketmq.Registration {
	name := fmt.Sprint("invented-", number)
	return rocketmq.Registration{Cluster: "invented", Broker: name, Addr: fmt.Sprintf("239.9.0.%d:10911", number),
		Topics: []string{name, name + "-more"}, Counter: 1, TimeoutMS: timeout.Milliseconds()}
}

// line is a connection to one peer. It answers the questions of the peer, and Kill closes it.
type line struct {
	*process
	to *peer
}

func (s story) dial(p *peer) line { return line{s.newProcess(s.host), p} }

func (l line) query(f *rocketmq.Frame) reply { return l.call(l.to, f) }

// send demands that the requests succeed.
func (l line) send(requests ...*rocketmq.Frame) line {
	for _, f := range requests {
		response := l.query(f)
		l.w.expect(ownCheck, response.isOK(), l.to.name, "%s answers request %d with: %s", l.to, f.Code, response)
	}
	return l
}

func closeLines(lines ...line) {
	for _, l := range lines {
		l.Kill()
		l.cancel()
	}
}

// registerAt registers a broker once at each of the peers, over new connections.
func (s story) registerAt(b rocketmq.Registration, peers ...*peer) (lines []line) {
	for _, p := range peers {
		lines = append(lines, s.dial(p).send(b.Frame()))
	}
	return lines
}

// renewAt is like registerAt, but repeats the registrations until the connections are closed.
func (s story) renewAt(b rocketmq.Registration, seconds float64, peers ...*peer) []line {
	lines := s.registerAt(b, peers...)
	for _, l := range lines {
		l.every(duration(seconds), duration(seconds), func() { l.query(b.Frame()) })
	}
	return lines
}

// sight says which text a response must have, and which it must lack. An empty text demands nothing.
type sight struct {
	topic      string // "" asks for the list of all brokers
	has, lacks string
}

// listed demands the brokers in the list of all brokers, and in the routes of their first topics.
func listed(brokers ...rocketmq.Registration) (all []sight) {
	for _, b := range brokers {
		all = append(all, sight{topic: b.Topics[0], has: `"` + b.Addr + `"`}, sight{has: `"` + b.Addr + `"`})
	}
	return all
}

// unlisted demands that the list of all brokers lacks an address or a name.
func unlisted(text string) sight { return sight{lacks: `"` + text + `"`} }

// look asks for a sight. An error of the peer does not tell whether it is right.
func (l line) look(want sight) (response reply, tells, isRight bool) {
	f := rocketmq.ClusterInfo()
	if want.topic != "" {
		f = rocketmq.RouteOf(want.topic)
	}
	if response = l.query(f); response.Frame == nil && time.Since(response.queried) < callLimit {
		response = l.query(f) // a peer that is isolated sends its clients on
	}
	if response.Frame == nil || !response.isOK() && response.Code != rocketmq.TopicNotExist {
		return response, false, false
	}
	return response, true, bytes.Contains(response.Body, []byte(want.has)) && (want.lacks == "" || !bytes.Contains(response.Body, []byte(want.lacks)))
}

// see demands that all the peers show the sights within the given seconds.
func (s story) see(seconds float64, peers []*peer, wants ...sight) {
	limit := time.Now().Add(duration(seconds))
	for _, p := range peers {
		l := s.dial(p)
		for _, want := range wants {
			s.within(time.Until(limit).Seconds(), fmt.Sprintf("%s shows %+v", p, want), func() bool {
				_, _, isRight := l.look(want)
				return isRight
			})
		}
		closeLines(l)
	}
}

// seeNow demands that the first responses of the peers show the sights.
func (s story) seeNow(peers []*peer, wants ...sight) {
	for _, p := range peers {
		for _, want := range wants {
			response, _, isRight := line{p.client, p}.look(want)
			s.check(isRight, "%s does not show %+v: %s", p, want, response)
		}
	}
}

// keep demands that no response of the peers contradicts the sights, until the result is called. The peers may answer with errors.
func (s story) keep(peers []*peer, wants ...sight) (stop func()) { return s.poll(true, peers, wants) }

// keepResponding is like keep, but accepts no errors.
func (s story) keepResponding(peers []*peer, wants ...sight) (stop func()) {
	return s.poll(false, peers, wants)
}

func (s story) poll(mayFail bool, peers []*peer, wants []sight) (stop func()) {
	stopped, right := false, 0
	for _, p := range peers {
		l := line{s.newProcess(p.host), p}
		s.spawn(func() {
			for turn := 0; !stopped && s.ctx.Err() == nil; turn++ {
				want := wants[turn%len(wants)]
				response, tells, isRight := l.look(want)
				if s.check(isRight || mayFail && !tells, "%s no longer shows %+v: %s", p, want, response); isRight {
					right++
				}
				s.wait(0.05)
			}
		})
	}
	return func() {
		stopped = true
		s.check(right > 0, "no peer has shown %+v", wants)
	}
}

// agree demands that all peers soon give the same bytes for the lists of brokers and topics, and for the routes of the topics.
func (s story) agree(seconds float64, topics ...string) {
	requests := []*rocketmq.Frame{rocketmq.ClusterInfo(), rocketmq.AllTopics()}
	for _, topic := range topics {
		requests = append(requests, rocketmq.RouteOf(topic), rocketmq.LegacyRouteOf(topic))
	}
	differs := func(f *rocketmq.Frame) bool {
		first := s.peers[0].client.call(s.peers[0], f)
		return !first.isOK() || slices.ContainsFunc(s.peers[1:], func(p *peer) bool {
			response := p.client.call(p, f)
			return !response.isOK() || !bytes.Equal(response.Body, first.Body)
		})
	}
	s.within(seconds, "all peers give the same answers", func() bool { return !slices.ContainsFunc(requests, differs) })
}

// layoutListed is like listed, for the brokers of the layout.
func (s story) layoutListed() (all []sight) {
	for _, b := range s.brokers {
		all = append(all, listed(b.run.registration())...)
	}
	return all
}

// countLines returns how many lines of the timeline contain all the given texts.
func (s story) countLines(texts ...string) int {
	return count(s.timeline.all(), func(line string) bool {
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(line, text) })
	})
}
