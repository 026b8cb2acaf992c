package simulator

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// lostLogs returns a schedule in which controller groups lose messages in crashes, and get members from other groups.
// The peers keep their quorum, because a restart of all of them erases what they know about the logs.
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
	var lulls []float64 // between the incidents, when the peers can restart
	for round := range rounds {
		began := 80.0 + float64(round*roundTime)
		lulls = append(lulls, began+120)
		for i := range d.Groups {
			for _, step := range d.logLoss(groupName(i)) {
				s.Steps = append(s.Steps, step.At(began+float64(i)+step.at.Seconds()))
			}
		}
		if d.oneIn(2) {
			s.Steps = append(s.Steps, Transfer(peerName(d.IntN(d.Voters))).At(began+d.seconds(5, 40)))
		}
	}
	s.Until = 80 + rounds*roundTime
	return s.withOldPeers(lulls)
}

// logLoss returns the steps of one incident in a group, with times that count from the first.
func (d *dice) logLoss(group string) []Step {
	how, role := pick(d.Rand, []string{"crash", "power off"}), pick(d.Rand, []string{"master", "slave"})
	return pick(d.Rand, [][]Step{
		{LoseTail(group, role, "power off", 5+d.IntN(40)).For(d.seconds(10, 60))},
		{LoseTail(group, role, how, 1+d.IntN(40)).For(d.seconds(1, 60))},
		{Stranger(group).For(60), RestartMaster(group, "power off").At(15).For(d.seconds(1, 5))},
		{Stranger(group).For(60), RestartGroup(group, pick(d.Rand, []string{"stop", how})).At(15).For(d.seconds(1, 20))},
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
