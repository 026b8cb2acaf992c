package cluster

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestCommandsWaitForRoomOnTheirWayIntoTheLog promises that a new command waits if the commands that are not committed
// yet take too much memory. If it waits until its deadline, it is certainly not logged, and its sender can try again.
func TestCommandsWaitForRoomOnTheirWayIntoTheLog(t *testing.T) {
	n := single(t)
	release, err := n.unlogged.admit(t.Context(), maxInFlight)
	if err != nil {
		t.Fatal(err)
	}
	last := n.raft().LastIndex()
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := n.Propose(ctx, []byte("late")); !errors.Is(err, ErrNoLeader) || errors.Is(err, ErrUnknownOutcome) {
		t.Errorf("without room: %v, want %v", err, ErrNoLeader)
	}
	if now := n.raft().LastIndex(); now != last {
		t.Errorf("the log grew from %d to %d entries", last, now)
	}
	done := make(chan error, 1)
	go func() {
		_, err := n.Propose(soon(t), []byte("patient"))
		done <- err
	}()
	release()
	if err := <-done; err != nil {
		t.Errorf("once there is room: %v", err)
	}
	eventually(t, "committed commands take no room", func() bool { return n.unlogged.bytes.TryAcquire(maxInFlight) })
}

// TestCommandThatMissesItsBatchIsNeverLogged promises that the leader drops a command whose sender has given up while an
// earlier batch of commands was being committed.
func TestCommandThatMissesItsBatchIsNeverLogged(t *testing.T) {
	n := single(t)
	began, end := make(chan struct{}), make(chan struct{})
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	n.unlogged.enqueue(&proposal{ctx: expired, done: make(chan struct{}), release: func() { close(began); <-end }})
	<-began
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := n.Propose(ctx, []byte("late")); !errors.Is(err, ErrNoLeader) || errors.Is(err, ErrUnknownOutcome) {
		t.Errorf("behind a slow batch: %v, want %v", err, ErrNoLeader)
	}
	close(end)
	if _, err := n.Propose(soon(t), []byte("next")); err != nil {
		t.Fatal(err)
	}
	var applied bytes.Buffer
	if err := n.cfg.Machine.Snapshot()(&applied); err != nil || strings.Contains(applied.String(), "late") || !strings.Contains(applied.String(), "next") {
		t.Errorf("applied %q, %v; want only the second command", &applied, err)
	}
}

// slowMachine needs 10 ms for each command.
type slowMachine struct{ StateMachine }

func (m slowMachine) Apply(index uint64, logged time.Time, c any) []byte {
	time.Sleep(10 * time.Millisecond)
	return m.StateMachine.Apply(index, logged, c)
}

// TestBurstOfSlowCommandsIsNotLoggedAtOnce promises that the leader logs few more commands than it can apply before
// their deadline.
func TestBurstOfSlowCommandsIsNotLoggedAtOnce(t *testing.T) {
	cfg, n := testConfig(t, "n1", listen(t))
	cfg.Single, cfg.Machine = true, slowMachine{cfg.Machine}
	n = open(t, cfg, n)
	waitFormed(t, n)
	before := n.raft().LastIndex()
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	var senders sync.WaitGroup
	for range 500 {
		senders.Go(func() { _, _ = n.Propose(ctx, []byte("slow")) })
	}
	senders.Wait()
	propose(t, n, "next")
	if logged := n.raft().LastIndex() - before; logged > 200 {
		t.Errorf("%d commands were logged in the time for 100", logged)
	}
}
