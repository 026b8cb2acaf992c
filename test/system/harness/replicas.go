package harness

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

const (
	replicaCount    = 3
	replicaInterval = 500 * time.Millisecond // time between two requests of a group for its master
)

// ReplicaConfig describes a simulated broker group in controller mode, in which a controller elects the master.
type ReplicaConfig struct {
	Cluster string
	Number  int           // number of the group in its cluster; the addresses of the brokers depend on it
	Servers []string      // addresses of servers that are both name servers and controllers
	Timeout time.Duration // time after which a silent broker counts as dead
	Lag     bool          // whether random brokers lack acknowledged messages
}

// ReplicaGroup is a simulated group of three brokers in controller mode. It repeatedly asks the controllers, one after
// the other, which broker is the master, and records wrong elections, see [ReplicaGroup.Problems]. The brokers store no
// messages.
type ReplicaGroup struct {
	cfg    ReplicaConfig
	ctx    context.Context // ends with the group
	cancel context.CancelFunc
	wg     sync.WaitGroup

	// The next two fields need no mutex, because only one goroutine uses them.
	pool     Pool
	complete []int // IDs of all brokers that would be a correct choice as the next master

	mu       sync.Mutex // guards the fields below
	brokers  [replicaCount]*Fleet
	silent   [replicaCount]bool
	elected  rocketmq.Elected // latest answer of a controller
	problems []string
}

// StartReplicas starts the brokers of a group. They run until [ReplicaGroup.Stop].
func StartReplicas(ctx context.Context, cfg ReplicaConfig) *ReplicaGroup {
	g := &ReplicaGroup{cfg: cfg}
	g.ctx, g.cancel = context.WithCancel(ctx)
	g.wg.Go(func() {
		defer g.pool.Close()
		joined := 0 // number of brokers that have an ID
		for turn := 0; g.ctx.Err() == nil; turn++ {
			addr := cfg.Servers[turn%len(cfg.Servers)]
			for joined < replicaCount && rocketmq.ErrorOf(g.pool.Call(g.ctx, addr, g.replica(joined+1).Claim())) == nil {
				joined++
				g.Return(joined)
			}
			g.manage(addr)
			sleep(g.ctx, replicaInterval)
		}
	})
	return g
}

// Stop ends all brokers of the group.
func (g *ReplicaGroup) Stop() {
	g.cancel()
	g.wg.Wait()
	for id := 1; id <= replicaCount; id++ {
		g.Vanish(id)
	}
}

// Vanish closes the connections of a broker, as if it was killed with SIGKILL. [ReplicaGroup.Return] starts it again.
func (g *ReplicaGroup) Vanish(id int) {
	g.mu.Lock()
	f := g.brokers[id-1]
	g.brokers[id-1] = nil
	g.mu.Unlock()
	if f != nil {
		f.Stop()
	}
}

// Return starts a broker again after [ReplicaGroup.Vanish].
func (g *ReplicaGroup) Return(id int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.brokers[id-1] != nil {
		return
	}
	f := &Fleet{}
	ctx, cancel := context.WithCancel(g.ctx)
	f.cancel = cancel
	for _, addr := range g.cfg.Servers {
		f.wg.Go(func() { f.run(ctx, addr, g.cfg.Timeout/5, func() []*rocketmq.Frame { return g.aliveRequests(id) }) })
	}
	g.brokers[id-1] = f
}

// SetSilent pauses a broker, like SIGSTOP, or resumes it. Its connections stay open.
func (g *ReplicaGroup) SetSilent(id int, silent bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.silent[id-1] = silent
}

// Master returns the latest answer of a controller: the master of the group, the in-sync replicas, and their epochs.
func (g *ReplicaGroup) Master() rocketmq.Elected {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.elected
}

// Problems describes all wrong elections: the new master was not in sync, one epoch has two masters, or an epoch has
// decreased.
func (g *ReplicaGroup) Problems() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.problems
}

func (g *ReplicaGroup) replica(id int) rocketmq.GroupMember {
	return rocketmq.GroupMember{
		Cluster: g.cfg.Cluster, Group: fmt.Sprintf("%s-%d", g.cfg.Cluster, g.cfg.Number), ID: id,
		Addr: fmt.Sprintf("127.%d.%d.%d:10911", 1+g.cfg.Number/250, g.cfg.Number%250, id), // nobody listens there, so connections fail at once
	}
}

// aliveRequests returns the requests that a broker sends regularly to show that it is alive: a heartbeat for the
// controller, and a registration for the name server. For a paused broker, it returns no requests.
func (g *ReplicaGroup) aliveRequests(id int) []*rocketmq.Frame {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.silent[id-1] {
		return nil
	}
	r := g.replica(id)
	registered := rocketmq.Registration{
		Cluster: r.Cluster, Broker: r.Group, Addr: r.Addr, ID: id, Counter: 1, Epoch: g.elected.Epoch,
		Topics: []string{r.Group, r.Group + "-more"}, // an Apache name server refuses a new broker with a single topic
	}
	if g.elected.Master == id {
		registered.ID = 0
	}
	return []*rocketmq.Frame{r.Heartbeat(g.elected.Epoch, 0, g.cfg.Timeout), registered.Frame()}
}

// manage asks a controller which broker of the group is the master. If the group has no master, each running broker
// asks the controller to elect one. Otherwise, the master reports to the controller which brokers are in sync.
func (g *ReplicaGroup) manage(addr string) {
	response, err := g.pool.Call(g.ctx, addr, g.replica(1).Info())
	if rocketmq.ErrorOf(response, err) != nil {
		return
	}
	now, err := rocketmq.ElectedIn(response)
	if err != nil || now.Master == 0 {
		for _, id := range g.running() {
			_, _ = g.pool.Call(g.ctx, addr, g.replica(id).Elect(false))
		}
		return
	}
	g.compare(now)
	inSync := slices.DeleteFunc(g.running(), func(id int) bool { return g.cfg.Lag && id != now.Master && rand.IntN(4) == 0 })
	if !slices.Contains(inSync, now.Master) || slices.Equal(inSync, now.InSync) {
		return
	}
	// The response to a report of in-sync brokers can be lost although the controller has applied the report. Until a
	// report is acknowledged, the test therefore accepts any broker from this report or from earlier ones as a new
	// master.
	g.complete = append(g.complete, inSync...)
	if rocketmq.ErrorOf(g.pool.Call(g.ctx, addr, g.replica(now.Master).InSync(now.Epoch, now.SyncEpoch, inSync...))) == nil {
		g.complete = inSync
	}
}

func (g *ReplicaGroup) running() (ids []int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i, b := range g.brokers {
		if b != nil && !g.silent[i] {
			ids = append(ids, i+1)
		}
	}
	return ids
}

// compare compares the latest answer of a controller with the previous answer. It records a problem if they show that a
// master was elected wrongly, see [ReplicaGroup.Problems].
func (g *ReplicaGroup) compare(now rocketmq.Elected) {
	g.mu.Lock()
	defer g.mu.Unlock()
	before, wrong := g.elected, ""
	switch {
	case now.Epoch < before.Epoch || now.SyncEpoch < before.SyncEpoch:
		wrong = "an older epoch"
	case now.Epoch == before.Epoch && now.Master != before.Master:
		wrong = "two masters in one epoch"
	case now.Epoch > before.Epoch && before.Epoch > 0 && !slices.Contains(g.complete, now.Master):
		wrong = fmt.Sprintf("only %v could have all messages", g.complete)
	}
	if wrong != "" {
		g.problems = append(g.problems, fmt.Sprintf("%s: %s: %+v, before %+v", g.replica(1).Group, wrong, now, before))
	}
	if now.Epoch > before.Epoch {
		g.complete = []int{now.Master}
	}
	g.elected = now
	if b := g.brokers[now.Master-1]; b != nil && now.Epoch > before.Epoch {
		b.RegisterNow()
	}
}
