package simulator

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// roleStory is a story about one group, whose brokers send only the requests that the story tells them to.
type roleStory struct {
	story
	up    []*peer // brokers register with these peers
	hosts int     // number of broker addresses so far
}

// puppet is a broker of a roleStory. The peers cannot reach its port, and it responds to pings only during its own
// requests, as if it were paused.
type puppet struct {
	rocketmq.GroupMember
	s      *roleStory
	conns  map[*peer]*process
	last   rocketmq.Registration
	topics []string
	beats  bool // it sends controller heartbeats

	log            logEnd // what they say
	onlyController *peer  // the peer that gets the heartbeats; nil means all
}

const puppetGroup = "puppets"

// newBroker returns a broker at a new address. The controller ID matters only if the broker joins.
func (s *roleStory) newBroker(id int) *puppet {
	s.hosts++
	addr := fmt.Sprintf("239.9.0.%d:10911", s.hosts)
	conns := make(map[*peer]*process)
	for _, p := range s.peers {
		conns[p] = s.newProcess(s.host)
	}
	return &puppet{Cluster: "invented", Group: puppetGroup, ID: id, Addr: addr,
		s: s, conns: conns, topics: append([]string{puppetGroup}, builtInTopics...)}
}

// form starts a group in controller mode, and returns its epoch and three brokers. The first is the master, and only
// the given number of them have joined.
func (s *roleStory) form(size int) (epoch int, a, b, c *puppet) {
	all := []*puppet{s.newBroker(1), s.newBroker(2), s.newBroker(3)}
	epoch = all[0].joinAsMaster()
	for _, slave := range all[1:size] {
		slave.join()
		slave.register(slave.ID, epoch)
	}
	return epoch, all[0], all[1], all[2]
}

// failOver pauses a master, lets its slave take over, and returns the new epoch.
func (s *roleStory) failOver(master, slave *puppet) int {
	before := master.record()
	master.call(s.up[0], master.InSync(before.Epoch, before.SyncEpoch, master.ID, slave.ID))
	master.beats = false
	s.within(30, "the slave is elected", func() bool { return slave.record().Master == slave.ID })
	epoch := slave.record().Epoch
	slave.register(0, epoch)
	return epoch
}

// pause stops the heartbeats of brokers, and waits until they have timed out.
func (s *roleStory) pause(brokers ...*puppet) {
	for _, b := range brokers {
		b.beats = false
	}
	s.wait(6)
}

// stop shuts brokers down gracefully, in order.
func (s *roleStory) stop(brokers ...*puppet) {
	for _, b := range brokers {
		b.beats = false
		for _, p := range s.up {
			b.call(p, b.last.Unregister())
		}
		s.wait(1)
	}
}

func (s *roleStory) restartPeers() {
	s.begin(Crash("n0"), Crash("n1"), Crash("n2"))()
	s.awaitReady(s.peers...)
}

// clean runs "namesrv controller clean" for the whole group.
func (s *roleStory) clean() {
	text, ok := s.up[0].http("DELETE", "/v1/replicas/"+puppetGroup, "")
	s.check(ok, "controller clean failed: %s", text)
}

// evict runs "namesrv broker evict".
func (s *roleStory) evict(b *puppet) {
	text, ok := s.up[0].http("DELETE", "/v1/brokers/"+b.Addr+"?broker="+puppetGroup, "")
	s.check(ok, "broker evict failed: %s", text)
}

func (s *roleStory) wantMaster(b *puppet) { s.seeNow(s.up, routedAs(0, b.GroupMember)) }

func (s *roleStory) wantNotMaster(b *puppet) {
	s.seeNow(s.up, sight{topic: puppetGroup, lacks: routedAs(0, b.GroupMember).has})
}

// wantTold checks that every response to a slave's registration lists a master.
func (s *roleStory) wantTold(told []string, master *puppet) {
	s.check(count(told, func(addr string) bool { return addr == master.Addr }) == len(s.up),
		"the slave was told %q, want %s", told, master.Addr)
}

// wantNotTold checks that no response to a slave's registration lists a master.
func (s *roleStory) wantNotTold(told []string, master *puppet) {
	s.check(!slices.Contains(told, master.Addr), "the slave was told to copy %s", master.Addr)
}

// callAndHang resumes a process for one request.
func (p *process) callAndHang(to *peer, f *rocketmq.Frame) reply {
	if p.resumed != nil {
		close(p.resumed)
		p.resumed = nil
		p.sleep(time.Millisecond) // notices if the peer has closed the connection
	}
	defer func() { p.resumed = make(chan struct{}) }()
	return p.callWithin(registerLimit, to, f)
}

func (b *puppet) call(p *peer, f *rocketmq.Frame) *rocketmq.Frame {
	response := b.conns[p].callAndHang(p, f)
	b.s.check(response.isOK(), "%s responds to request %d with: %s", p, f.Code, response)
	if response.Frame == nil {
		return new(rocketmq.Frame)
	}
	return response.Frame
}

// record returns the controller's record of the group.
func (b *puppet) record() rocketmq.Elected {
	e, _ := electedIn(b.call(b.s.up[0], b.Info()))
	return e
}

func (b *puppet) join() {
	b.call(b.s.up[0], b.Claim())
	b.call(b.s.up[0], b.Register())
	b.keepBeating()
}

// keepBeating sends heartbeats whenever the field beats is set. Call it only once.
func (b *puppet) keepBeating() {
	b.beats = true
	for _, p := range b.s.peers {
		conn := b.s.newProcess(b.s.host)
		b.s.spawn(func() {
			for b.s.wait(0.5) {
				if b.beats && (b.onlyController == nil || b.onlyController == p) {
					conn.callAndHang(p, b.Heartbeat(b.log.epoch, b.log.offset, 4*time.Second))
				}
			}
		})
	}
	b.s.wait(1.5)
}

func (b *puppet) joinAsMaster() (epoch int) {
	b.join()
	b.call(b.s.up[0], b.Elect(false))
	epoch = b.record().Epoch
	b.register(0, epoch)
	return epoch
}

// register registers with all peers at once, and returns the master in each response, or "" for none.
func (b *puppet) register(id, epoch int) (told []string) {
	version := b.last.Counter + 1
	b.last = inRole(b.GroupMember, id, epoch)
	b.last.Topics, b.last.Counter, b.last.LaterMS = b.topics, version, version
	var calls sync.WaitGroup
	for _, p := range b.s.up {
		calls.Add(1)
		b.s.spawn(func() {
			defer calls.Done()
			fields := b.call(p, b.last.Frame()).Fields
			b.s.check((fields["masterAddr"] == "") == (fields["haServerAddr"] == ""), "incomplete response: %v", fields)
			told = append(told, fields["masterAddr"])
		})
	}
	b.s.unlocked(calls.Wait)
	return told
}

// insist registers three times in 12 s.
func (b *puppet) insist(id, epoch int) {
	for range 3 {
		b.register(id, epoch)
		b.s.wait(4)
	}
}
