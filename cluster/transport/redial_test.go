package transport

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// memberLocal is a [Local] for tests. Its method Address returns the same address for every member ID, because there is
// only one other member.
type memberLocal struct {
	testLocal
	other string // HOST:PORT of the other member
}

func (l memberLocal) Address(string) (string, bool) { return l.other, true }

// TestSilentMemberIsDialledOnceAtATime opens many connections to a member at the same time, as Raft does in elections.
// The member's port accepts them, but does not answer at first. When it answers, all callers get their connections.
func TestSilentMemberIsDialledOnceAtATime(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	n := start(t, memberLocal{testLocal{"n1-1", "ours"}, silent.Addr().String()})
	other := start(t, testLocal{"n2-1", "ours"})
	n.limits.dial = 100 * time.Millisecond
	var responses atomic.Bool
	var dials atomic.Int32
	var relaying sync.WaitGroup
	defer relaying.Wait()
	relaying.Go(func() {
		for {
			c, err := silent.Accept()
			if err != nil {
				return
			}
			dials.Add(1)
			if responses.Load() {
				relaying.Go(func() { other.open(&trackedConn{Conn: c, set: &other.conns}) })
			} else {
				defer c.Close()
			}
		}
	})
	s := &raftStreamLayer{network: n}
	target := raft.ServerAddress("n2-1@" + silent.Addr().String())
	dial := func() {
		c, err := s.Dial(target, 10*time.Second)
		if err != nil {
			t.Error(err)
			return
		}
		c.Close()
	}
	var dialling sync.WaitGroup
	dialling.Go(dial)
	for dials.Load() < 2 { // wait until the first attempt to dial has failed
		time.Sleep(time.Millisecond)
	}
	const elections = 20
	for range elections {
		dialling.Go(dial)
	}
	time.Sleep(time.Second)
	if got := dials.Load(); got > elections/2 {
		t.Errorf("%d attempts in a second, of which each takes 100 ms and is followed by a pause of 100 ms", got)
	}
	responses.Store(true)
	go func() { // accept the connections to the other member, which has no Raft in this test
		for {
			select {
			case <-other.raft:
			case <-other.ctx.Done():
				return
			}
		}
	}()
	dialling.Wait()
	silent.Close()
}

// TestSilentMemberIsDialledByTheNext promises that another goroutine dials a silent member when the first
// one has given up.
func TestSilentMemberIsDialledByTheNext(t *testing.T) {
	var r redialLimit
	if turn, err := r.await(t.Context(), "n2"); turn || err != nil {
		t.Fatalf("no dial has failed yet: turn %v, %v", turn, err)
	}
	if !r.markSilent("n2") || r.markSilent("n2") {
		t.Fatal("the first one gets the turn, and only this one")
	}
	next := make(chan bool)
	go func() {
		turn, _ := r.await(t.Context(), "n2")
		next <- turn
	}()
	time.Sleep(10 * time.Millisecond)
	r.dialEnded("n2", false)
	if !<-next {
		t.Error("the next one did not get the turn")
	}
	r.dialEnded("n2", false)
	if len(r.silent) != 0 {
		t.Error("nobody dials, but others would wait")
	}
}
