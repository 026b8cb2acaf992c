package simulator

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// lostLogs returns a schedule in which controller groups lose messages in crashes, and get members from other groups.
// The peers also restart meanwhile.
func lostLogs(seed uint64) Schedule {
	d := &dice{Rand: rand.New(rand.NewPCG(seed, 7)), Voters: 3, Sites: 3}
	d.Replicas, d.RoundTripMS = d.IntN(2), pick(d.Rand, []int{0, 0, 30, 150})
	for range 3 {
		g := Group{Mode: Controlled, Slaves: 1 + d.IntN(4)/3, Firewalled: d.oneIn(3)}
		if d.oneIn(3) {
			g.Knows = d.peer()
		}
		d.chooseSettings(&g)
		d.Groups = append(d.Groups, g)
	}
	s := Schedule{Seed: seed, Layout: d.Layout}
	const rounds, roundTime = 3, 200
	s.Until = 80 + rounds*roundTime
	var lulls []float64 // between the incidents, when old peers can restart
	for round := range rounds {
		lulls = append(lulls, 80.0+float64(round*roundTime)+120)
	}
	s = s.withOldPeers(lulls)
	for round := range rounds {
		began := 80.0 + float64(round*roundTime)
		peersRestart := d.oneIn(2)
		for i := range d.Groups {
			steps := d.logLoss(groupName(i))
			if !peersRestart && d.oneIn(2) { // exception: peers that have restarted cannot tell a stranger from a successor
				steps = d.strangerJoins(groupName(i))
			}
			if d.oneIn(3) {
				steps = []Step{EmptyLog(groupName(i), pick(d.Rand, []string{"master", "slave"})).For(70)}
			}
			for _, step := range steps {
				s.Steps = append(s.Steps, step.At(began+float64(i)+step.at.Seconds()))
			}
		}
		if d.oneIn(2) {
			s.Steps = append(s.Steps, Transfer(peerName(d.IntN(d.Voters))).At(began+d.seconds(5, 40)))
		}
		if peersRestart {
			s.Steps = append(s.Steps, d.restartOfPeers(began+d.seconds(16, 30))...)
		}
	}
	return s
}

// restartOfPeers restarts all peers, together or one by one.
func (d *dice) restartOfPeers(at float64) (steps []Step) {
	pause, end := pick(d.Rand, []float64{0, 5}), pick(d.Rand, []func(string) Step{Stop, Crash})
	for i := range d.Voters + d.Replicas {
		steps = append(steps, end(peerName(i)).At(at+pause*float64(i)).For(1))
	}
	return steps
}

// logLoss returns the steps of one incident in a group, with times that count from the first.
func (d *dice) logLoss(group string) []Step {
	how, role := pick(d.Rand, []string{"crash", "power off"}), pick(d.Rand, []string{"master", "slave"})
	return pick(d.Rand, [][]Step{
		{LoseTail(group, role, "power off", 5+d.IntN(40)).For(d.seconds(10, 60))},
		{LoseTail(group, role, how, 1+d.IntN(40)).For(d.seconds(1, 60))},
	})
}

// strangerJoins is like logLoss, for a restart beside a member from another group.
func (d *dice) strangerJoins(group string) []Step {
	how := pick(d.Rand, []string{"stop", "crash", "power off"})
	return pick(d.Rand, [][]Step{
		{Stranger(group).For(60), RestartMaster(group, "power off").At(15).For(d.seconds(1, 5))},
		{Stranger(group).For(60), RestartGroup(group, how).At(15).For(d.seconds(1, 20))},
	})
}

// noteTime is how long it takes until every peer that hears a group knows that a message has been replicated.
const noteTime = 3 * time.Second

// LoseTail ends all brokers of a group at once, with "crash" or "power off". The master or a slave loses some messages,
// and starts again after a second. The others start at the end of the step. It does nothing unless all are in sync.
func LoseTail(group, role, how string, messages int) Step {
	return step("LoseTail", func(w *world) func() {
		g := w.group(group)
		master := g.master()
		if master == nil || len(master.inSync) < len(g.brokers) || !g.isSettled(time.Now().Add(-resyncTime)) {
			return nil
		}
		victim := master.broker
		if role == "slave" {
			victim = g.brokers[slices.IndexFunc(g.brokers, func(b *broker) bool { return b != master.broker })]
		}
		var restarts []func()
		for _, b := range g.brokers {
			restart := endings[how](b.name).do(w)
			if b != victim {
				restarts = append(restarts, restart)
				continue
			}
			w.spawn(func() {
				w.sleep(w.ctx, time.Second)
				restart()
				w.sleep(w.ctx, bootTime-100*time.Millisecond)
				if !w.hasElectedSuccessor(master, master.epoch) { // exception: a slave can be elected while it is killed
					victim.loseTail(messages)
				}
			})
		}
		return func() {
			for _, restart := range restarts {
				restart()
			}
		}
	}, group, role, how, messages)
}

func (b *broker) loseTail(messages int) {
	b.uncut = b.log.end()
	b.log.offset = max(b.log.offset-messages, b.log.lastStart().offset)
	b.group.acked.offset -= int(noteTime.Seconds()) // exception: the peers cannot know the messages since the last heartbeats
	b.w.result.Reached[tailLost]++
}

// EmptyLog stops the master or the slave of a pair, and 20 s later the other broker, which has been master alone. That one
// starts with an empty log after 30 s. The first starts at the end of the step, and an admin elects it if the group
// still waits. It does nothing unless both are in sync.
func EmptyLog(group, stopsFirst string) Step {
	return step("EmptyLog", func(w *world) func() {
		g := w.group(group)
		master := g.master()
		if master == nil || len(g.brokers) != 2 || len(master.inSync) < 2 || !g.isSettled(time.Now().Add(-resyncTime)) {
			return nil
		}
		intact, emptied := g.brokers[0], g.brokers[1]
		if (intact == master.broker) != (stopsFirst == "master") {
			intact, emptied = emptied, intact
		}
		recorded := intact.log.offset - int(noteTime.Seconds())
		startIntact := Stop(intact.name).do(w)
		w.spawn(func() {
			w.sleep(w.ctx, 20*time.Second)
			startEmptied := Stop(emptied.name).do(w)
			w.sleep(w.ctx, 30*time.Second)
			emptied.uncut, emptied.log.offset = emptied.log.end(), 0
			g.acked, g.survives = logEnd{}, recorded
			w.result.Reached[logEmptied]++
			startEmptied()
		})
		return func() {
			startIntact()
			w.spawn(func() {
				if w.sleep(w.ctx, 15*time.Second) && g.master() == nil {
					w.someone().http(http.MethodPost, fmt.Sprint("/v1/replicas/", g.name, "/master/", intact.id), "")
				}
			})
		}
	}, group, stopsFirst)
}

// Stranger adds a member that has been in another group, and has kept its log and its higher epoch. It never gets in
// sync. It is killed at the end of the step.
func Stranger(group string) Step {
	return step("Stranger", func(w *world) func() {
		g := w.group(group)
		if g.master() == nil {
			return nil
		}
		host := w.net.AddHost(group+"-stranger", 0)
		s := &stranger{process: w.newProcess(host), group: g, epoch: g.epoch + 10,
			Cluster: cluster, Group: group, Addr: host.IP.String() + ":10911"}
		w.spawn(s.run)
		return s.leave
	}, group)
}

type stranger struct {
	*process
	rocketmq.GroupMember
	group *group
	epoch int
}

func (s *stranger) run() {
	g := s.group
	next := s.call(g.knows[0], s.Request(rocketmq.CodeNextReplicaID))
	if !next.isOK() {
		return
	}
	s.ID, _ = strconv.Atoi(next.Fields["nextBrokerId"])
	if !s.call(g.knows[0], s.Claim()).isOK() || !s.call(g.knows[0], s.Register()).isOK() {
		return
	}
	s.w.result.Reached[strangerJoined]++
	g.strangers = append(g.strangers, s.ID)
	for _, p := range g.knows {
		s.every(0, time.Second, func() { s.call(p, s.Heartbeat(s.epoch, 1_000_000, heartbeatTimeout)) })
	}
}

func (s *stranger) leave() {
	s.Kill()
	s.cancel()
}
