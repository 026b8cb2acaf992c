package tlslimit

import (
	"crypto/tls"
	"errors"
	"net"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// useProcessors sets GOMAXPROCS for one test.
func useProcessors(t *testing.T, n int) {
	before := runtime.GOMAXPROCS(n)
	t.Cleanup(func() { runtime.GOMAXPROCS(before) })
}

// leaveTurns occupies all but n of the turns.
func (q *Queue) leaveTurns(n int) { q.computing = maxTurns() - n }

// testPort is a server whose handshakes compute until the test lets them go on. It needs package synctest.
type testPort struct {
	t      *testing.T
	queue  Queue
	cfg    *tls.Config
	finish chan struct{} // each value ends one computation

	mu       sync.Mutex // guards computed
	computed []string   // the clients whose handshakes have begun to compute
}

func newTestPort(t *testing.T, turns int) *testPort {
	p := &testPort{t: t, cfg: configWith(t, 1), finish: make(chan struct{})}
	p.queue.leaveTurns(turns)
	p.cfg.ClientAuth, p.cfg.SessionTicketsDisabled = tls.NoClientCert, true
	p.cfg.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		p.mu.Lock()
		p.computed = append(p.computed, hello.ServerName)
		p.mu.Unlock()
		<-p.finish
		return nil, nil
	}
	return p
}

// testClient is the server's end of a connection.
type testClient struct {
	net.Conn
	theirs  net.Conn
	hasLeft atomic.Bool
	result  chan error
}

func (c *testClient) IsEstablished() bool { return !c.hasLeft.Load() }

const testTimeout = 10 * time.Second

// accept starts the server's handshake with a client that has sent nothing yet.
func (p *testPort) accept() *testClient {
	c := &testClient{result: make(chan error, 1)}
	c.Conn, c.theirs = net.Pipe()
	p.t.Cleanup(func() { c.Close() })
	restart := func() { _ = c.SetDeadline(time.Now().Add(testTimeout)) }
	restart()
	go func() {
		_, err := p.queue.Server(p.t.Context(), c, p.cfg, restart)
		c.result <- err
	}()
	return c
}

func (p *testPort) connect(name string) *testClient {
	c := p.accept()
	small := []tls.CurveID{tls.X25519} // so that the first message takes only one read and one turn
	cfg := &tls.Config{InsecureSkipVerify: true, ServerName: name, CurvePreferences: small}
	go func() { _ = tls.Client(c.theirs, cfg).Handshake() }()
	synctest.Wait()
	return c
}

func (p *testPort) wantComputed(want ...string) {
	p.t.Helper()
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !slices.Equal(p.computed, want) {
		p.t.Errorf("the handshakes of %v have computed, want %v", p.computed, want)
	}
}

func (p *testPort) wantSuccess(clients ...*testClient) {
	p.t.Helper()
	for i, c := range clients {
		if err := <-c.result; err != nil {
			p.t.Errorf("client %d: %v", i, err)
		}
	}
}

// TestHandshakesTakeTurns also checks that a wait beyond the deadline fails nobody.
func TestHandshakesTakeTurns(t *testing.T) {
	useProcessors(t, 4)
	synctest.Test(t, func(t *testing.T) {
		p := newTestPort(t, 2)
		a, b, c, d := p.connect("a"), p.connect("b"), p.connect("c"), p.connect("d")
		p.wantComputed("a", "b")
		time.Sleep(testTimeout - time.Second)
		p.finish <- struct{}{}
		p.wantComputed("a", "b", "d")
		p.finish <- struct{}{}
		p.wantComputed("a", "b", "d", "c")
		time.Sleep(testTimeout - time.Second)
		close(p.finish)
		p.wantSuccess(a, b, c, d)
	})
}

type neverReads struct {
	net.Conn
	ended <-chan struct{}
}

func (c neverReads) Read([]byte) (int, error) {
	<-c.ended
	return 0, net.ErrClosed
}

func TestSlowClientsHoldNoTurn(t *testing.T) {
	useProcessors(t, 1)
	synctest.Test(t, func(t *testing.T) {
		p := newTestPort(t, 1)
		close(p.finish)
		p.accept() // silent
		trickling, deaf := p.accept(), p.accept()
		_, _ = trickling.theirs.Write([]byte{22, 3})
		go func() {
			cfg := &tls.Config{InsecureSkipVerify: true, ServerName: "deaf"}
			_ = tls.Client(neverReads{deaf.theirs, t.Context().Done()}, cfg).Handshake()
		}()
		p.wantComputed("deaf")
		began := time.Now()
		p.wantSuccess(p.connect("quick"))
		if waited := time.Since(began); waited > 0 {
			t.Errorf("a quick client has waited for %v", waited)
		}
	})
}

// TestDepartedClientGetsNoTurn has one client that leaves just before its turn, and one long before.
func TestDepartedClientGetsNoTurn(t *testing.T) {
	useProcessors(t, 1)
	synctest.Test(t, func(t *testing.T) {
		p := newTestPort(t, 1)
		first, patient, early, late := p.connect("first"), p.connect("patient"), p.connect("early"), p.connect("late")
		wantDropped := func(c *testClient) {
			if err := <-c.result; !errors.Is(err, net.ErrClosed) {
				t.Errorf("%v, want %v", err, net.ErrClosed)
			}
		}
		early.hasLeft.Store(true)
		wantDropped(early)
		late.hasLeft.Store(true)
		close(p.finish)
		wantDropped(late)
		p.wantSuccess(first, patient)
		p.wantComputed("first", "patient")
	})
}

func TestBegunHandshakeGoesFirst(t *testing.T) {
	useProcessors(t, 1)
	synctest.Test(t, func(t *testing.T) {
		var q Queue
		q.leaveTurns(1)
		q.takeNext()
		order := make(chan string, 2)
		go func() { q.takeNext(); order <- "begun"; q.release() }()
		synctest.Wait()
		go func() { q.takeFirst(func() bool { return true }); order <- "new"; q.release() }()
		synctest.Wait()
		if q.release(); <-order != "begun" {
			t.Error("a new handshake has overtaken one that is nearly done")
		}
	})
}

// TestTurnsShareTheProcessor has one processor, on which no handshake would find the turns taken unless their
// holders yielded. All of them would then run before a heartbeat that has become due. On the other hand, a pass
// through the run queue takes long on a busy peer, so each must serve several handshakes.
func TestTurnsShareTheProcessor(t *testing.T) {
	useProcessors(t, 1)
	const handshakes = 500
	var q Queue
	var turns atomic.Int32
	var running sync.WaitGroup
	start := make(chan struct{})
	for range handshakes {
		running.Go(func() {
			<-start
			q.takeFirst(func() bool { return true })
			turns.Add(1)
			q.release()
		})
	}
	close(start)
	passes := 0
	for seen := int32(0); seen < handshakes; passes++ {
		runtime.Gosched()
		before := seen
		if seen = turns.Load(); seen-before > handshakes/5 {
			t.Errorf("%d handshakes have run in a row", seen-before)
		}
	}
	running.Wait()
	if passes > handshakes/4 {
		t.Errorf("%d handshakes have needed %d passes through the run queue", handshakes, passes)
	}
}

func TestSlowSecretFileHoldsNoTurn(t *testing.T) {
	useProcessors(t, 1)
	synctest.Test(t, func(t *testing.T) {
		const readTime = 100 * time.Millisecond
		p := newTestPort(t, 1)
		close(p.finish)
		p.cfg.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			time.Sleep(readTime)
			return &p.cfg.Certificates[0], nil
		}
		p.cfg.VerifyConnection = func(tls.ConnectionState) error {
			time.Sleep(readTime)
			return nil
		}
		began := time.Now()
		p.wantSuccess(p.connect("a"), p.connect("b"), p.connect("c"))
		kept := p.queue.computing - (maxTurns() - 1)
		if took := time.Since(began); took != 2*readTime || kept != 0 {
			t.Errorf("three handshakes took %v and kept %d turns, want %v and none", took, kept, 2*readTime)
		}
	})
}
