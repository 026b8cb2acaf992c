package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/test/system/harness"
)

// leaderTimeout is how long to wait for a leader before a fault begins.
const leaderTimeout = 3 * time.Second

// injector causes the faults of a schedule, one after the other.
type injector struct {
	cluster *harness.Cluster
	network *harness.Network                // cuts links between peers; nil if this machine does not support that
	disks   map[*harness.Node]*harness.Disk // empty if this machine cannot mount disks
	churn   *churn
	refuse  bool // the peers run with --on-no-leader refuse
	began   time.Time
	log     []string       // all faults so far, with their times
	wrong   []string       // descriptions of wrong behaviour that does not end the run, such as a peer that ignores SIGTERM
	counts  map[string]int // number of faults by name
}

func (in *injector) note(format string, args ...any) {
	in.log = append(in.log, fmt.Sprintf("%8.3f s  ", time.Since(in.began).Seconds())+fmt.Sprintf(format, args...))
}

// run causes the given faults one after the other. It returns an error if a peer exits by itself, or if it cannot
// cause a fault.
func (in *injector) run(ctx context.Context, faults []fault) error {
	for _, f := range faults {
		if err := in.checkRunning(); err != nil {
			return err
		}
		if err := in.causeFault(ctx, f); err != nil {
			return fmt.Errorf("%s: %w", f, err)
		}
		if !wait(ctx, f.rest) {
			return ctx.Err()
		}
	}
	return in.checkRunning()
}

// checkRunning returns an error if the process of a peer has exited.
func (in *injector) checkRunning() error {
	for _, n := range in.cluster.Nodes {
		select {
		case <-n.Process().Done():
			return fmt.Errorf("%s exited by itself: %s", n.ID, harness.LastLine(n.Process().Stderr()))
		default:
		}
	}
	return nil
}

// causeFault starts a fault, waits for its duration, and ends it.
func (in *injector) causeFault(ctx context.Context, f fault) error {
	victims, err := in.victims(ctx, f.victim)
	if err != nil {
		return err
	}
	var names []string
	for _, n := range victims {
		names = append(names, n.ID)
	}
	in.note("%s %s (%s) for %v", f.name, f.victim, strings.Join(names, ", "), f.duration)
	in.counts[f.name]++
	undo, err := in.begin(ctx, f.name, victims)
	if err != nil {
		return err
	}
	complete := wait(ctx, f.duration)
	in.note("  ended; pause of %v", f.rest)
	if err := undo(); err != nil || complete {
		return err
	}
	return ctx.Err()
}

// victims chooses the peers for a fault, such as the leader. If there is no leader, it uses the first peer of the
// cluster instead.
func (in *injector) victims(ctx context.Context, role string) ([]*harness.Node, error) {
	lctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	voting, replicas := in.cluster.Nodes[:voters], in.cluster.Nodes[voters:]
	leader, others, err := harness.FindLeader(lctx, voting)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		leader, others = voting[0], voting[1:]
	}
	switch role {
	case theLeader:
		return []*harness.Node{leader}, nil
	case aFollower:
		return others[:1], nil
	case twoPeers:
		return []*harness.Node{leader, others[0]}, nil
	case bothOthers:
		return others, nil
	case aReplica:
		return replicas[:1], nil
	case bothReplicas:
		return replicas, nil
	case leaderAndReplica:
		return []*harness.Node{leader, replicas[1]}, nil
	}
	return in.cluster.Nodes, nil
}

// begin starts a fault. The caller must call the returned function to end the fault.
func (in *injector) begin(ctx context.Context, name string, victims []*harness.Node) (undo func() error, err error) {
	switch name {
	case "kill":
		return in.restart(victims), each(victims, func(n *harness.Node) error { return n.Process().Signal(syscall.SIGKILL) })
	case "stop":
		return in.restart(victims), each(victims, func(n *harness.Node) error {
			if began := time.Now(); !n.Stop() {
				in.wrong = append(in.wrong, fmt.Sprintf("%s did not stop within %v", n.ID, time.Since(began).Round(time.Second)))
				in.note("  %s was killed because it did not stop", n.ID)
			}
			return nil
		})
	case "pause":
		resume := func() error {
			return each(victims, func(n *harness.Node) error { return n.Process().Signal(process.SIGCONT) })
		}
		return resume, each(victims, func(n *harness.Node) error { return n.Process().Signal(process.SIGSTOP) })
	case killMajority:
		return in.loseMajority(ctx, "kill", victims)
	case pauseMajority:
		return in.loseMajority(ctx, "pause", victims)
	case "clock":
		return in.stepClock(victims[0])
	case fillDisk:
		return in.breakDisks(victims, (*harness.Disk).Fill)
	case freezeDisk:
		return in.breakDisks(victims, (*harness.Disk).Freeze)
	case transferToDead:
		return in.transferTo(ctx, "kill", victims[0], victims[1])
	case transferToPaused:
		return in.transferTo(ctx, "pause", victims[0], victims[1])
	case pauseSender:
		return in.pauseDuringSnapshot(ctx, victims[0], victims[1], victims[0])
	case pauseReceiver:
		return in.pauseDuringSnapshot(ctx, victims[0], victims[1], victims[1])
	}
	return in.network.Heal, in.cutLinks(name, slices.Index(in.cluster.Nodes, victims[0]))
}

// restart returns a function that starts the given peers again after they were killed or stopped.
func (in *injector) restart(victims []*harness.Node) func() error {
	return func() error {
		return each(victims, func(n *harness.Node) error {
			n.Kill() // sends SIGKILL again and waits until the process has exited
			return n.Launch()
		})
	}
}

// stepClock sets the wall clock of a peer to one hour after the real time. The returned function sets it to one hour
// before the real time, so that the clock also jumps backwards.
func (in *injector) stepClock(n *harness.Node) (undo func() error, err error) {
	err = harness.StepClock(n.Process().Pid(), time.Hour)
	if errors.Is(err, harness.ErrUnable) {
		in.note("  skipped: %v", err)
		return func() error { return nil }, nil
	}
	return func() error { return harness.StepClock(n.Process().Pid(), -time.Hour) }, err
}

// leaveWithReplicas cuts a voter and both replicas off from the other voters. These three are a majority of the members,
// but must accept no write.
const leaveWithReplicas = "isolate together with the replicas"

// cutLinks drops packets between a peer (the victim) and the others. The name of the fault says in which direction, and
// which links this affects.
func (in *injector) cutLinks(name string, victim int) error {
	near, far := []int{victim}, []int{}
	for i := range peers {
		switch {
		case i == victim:
		case i >= voters && name == leaveWithReplicas:
			near = append(near, i)
		default:
			far = append(far, i)
		}
	}
	switch name {
	case "deafen":
		return in.network.CutAll(far, near)
	case "mute":
		return in.network.CutAll(near, far)
	case "cut one link":
		far = []int{(victim + 1) % voters}
	}
	return errors.Join(in.network.CutAll(near, far), in.network.CutAll(far, near))
}

func each(nodes []*harness.Node, do func(*harness.Node) error) error {
	var errs []error
	for _, n := range nodes {
		errs = append(errs, do(n))
	}
	return errors.Join(errs...)
}

// wait waits for the duration d. It returns false if ctx ends first.
func wait(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
