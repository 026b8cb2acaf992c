package writes

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/transport"
	"namesrv/internal/testutil/testmachine"
)

// follower forwards writes to the leader of term 1, which dies without responding, and then to that of term 2.
type follower struct {
	Raft
	t        *testing.T
	writer   *Writer
	app      *testmachine.List
	term     atomic.Uint64
	received chan []byte // by the first leader
	replaced chan struct{}
}

func asFollower(t *testing.T, test func(*follower)) {
	synctest.Test(t, func(t *testing.T) {
		w, _ := newWriter(t)
		f := &follower{t: t, writer: w, app: new(testmachine.List), received: make(chan []byte), replaced: make(chan struct{})}
		f.term.Store(1)
		w.Raft, w.Peers, w.Applier = f, f, applier.New(f.app, "a", 0, func(err error) { t.Error(err) })
		w.Limits.Isolation = 2 * time.Second
		go w.Health.Run(func() error { return nil })
		test(f)
	})
}

func (f *follower) Role() raft.RaftState { return raft.Follower }
func (f *follower) Term() uint64         { return f.term.Load() }
func (f *follower) CommitIndex() uint64  { return f.writer.Applier.Applied.Get() }

func (f *follower) CallLeader(_ context.Context, _ transport.Kind, raw []byte) (transport.Response, error) {
	if f.Term() == 1 {
		f.received <- raw
		<-f.replaced
		return transport.Response{}, errs.ErrUnknownOutcome
	}
	return rpc.Success(&clusterpb.ProposeReply{Index: f.commit(raw)}), nil
}

// propose returns when the first leader has received the command.
func (f *follower) propose(command string) (entry []byte, outcome <-chan error) {
	done := make(chan error, 1)
	go func() { _, err := f.writer.Propose(f.t.Context(), []byte(command)); done <- err }()
	return <-f.received, done
}

func (f *follower) commit(entry []byte) (index uint64) {
	index = f.CommitIndex() + 1
	f.writer.Applier.Apply(&raft.Log{Index: index, Term: f.Term(), Data: entry})
	return index
}

func (f *follower) elect() {
	f.term.Store(2)
	close(f.replaced)
	synctest.Wait()
}

func (f *follower) electAndCommit(command string) {
	f.elect()
	f.commit(commandInTerm(f.t, command, 2).Raw)
}

func (f *follower) expect(outcome <-chan error, want error, applied ...string) {
	f.t.Helper()
	err := <-outcome
	time.Sleep(time.Second) // virtual time, in which other writes finish
	if !errors.Is(err, want) || !slices.Equal(f.app.All(), applied) {
		f.t.Errorf("got %v and applied %q, want %v and %q", err, f.app.All(), want, applied)
	}
}

func TestLostWriteIsSentAgain(t *testing.T) {
	asFollower(t, func(f *follower) {
		_, outcome := f.propose("write")
		f.electAndCommit("next")
		f.expect(outcome, nil, "next", "write")
	})
}

func TestCommittedWriteIsNotSentAgain(t *testing.T) {
	asFollower(t, func(f *follower) {
		entry, outcome := f.propose("write")
		f.commit(entry)
		f.electAndCommit("next")
		f.expect(outcome, nil, "write", "next")
	})
}

// The new leader may still commit the old leader's entries.
func TestElectionAloneSettlesNoWrite(t *testing.T) {
	asFollower(t, func(f *follower) {
		_, outcome := f.propose("write")
		f.elect()
		f.expect(outcome, errs.ErrUnknownOutcome)
	})
}

func TestIdenticalWritesHaveTheirOwnOutcomes(t *testing.T) {
	asFollower(t, func(f *follower) {
		entry, committed := f.propose("write")
		_, lost := f.propose("write")
		f.commit(entry)
		f.electAndCommit("next")
		f.expect(committed, nil, "write", "next", "write")
		f.expect(lost, nil, "write", "next", "write")
	})
}

func TestWriteHiddenByASnapshotIsNotSentAgain(t *testing.T) {
	asFollower(t, func(f *follower) {
		entry, outcome := f.propose("write")
		other := applier.New(new(testmachine.List), "b", 0, nil)
		other.Apply(&raft.Log{Index: 1, Term: 1, Data: entry})
		if err := installSnapshot(other, f.writer.Applier); err != nil {
			f.t.Fatal(err)
		}
		f.electAndCommit("next")
		f.expect(outcome, errs.ErrUnknownOutcome, "write", "next")
	})
}

func installSnapshot(from, to *applier.Applier) error {
	snapshot, err := from.Snapshot()
	if err != nil {
		return err
	}
	store := raft.NewInmemSnapshotStore()
	sink, err := store.Create(raft.SnapshotVersionMax, 1, 1, raft.Configuration{}, 0, nil)
	if err != nil {
		return err
	}
	if err := snapshot.Persist(sink); err != nil {
		return err
	}
	_, content, err := store.Open(sink.ID())
	if err != nil {
		return err
	}
	return to.Restore(content)
}
