package transport

import (
	"bufio"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// This peer serves up to maxServing requests of one connection at the same time, or maxUntrustedServing if the sender
// is not known to be a member. Further requests wait. A large request counts once for each unitSize bytes. Therefore
// the requests of a member take at most 32 MiB of memory.
const (
	maxServing          = 1024
	maxUntrustedServing = 4
	unitSize            = 32 << 10
)

// frameTimeout is how long a request may take from its first byte to its last. On slow networks, the sender waits
// longer than this for a response, and the request then gets the longer time.
const frameTimeout = 10 * time.Second

// server answers the requests that arrive on one connection.
type server struct {
	network *Network
	conn    net.Conn
	from    dialerInfo
	writer  *frameWriter

	busy     chan struct{} // contains a value for each unit of the requests that are being served
	requests chan frame    // passes a request to a goroutine that has finished its last one
	idle     atomic.Int32  // number of goroutines in nextRequest
}

// serve answers the requests on a connection. It returns when the connection has ended and all
// requests are answered.
func (n *Network) serve(c net.Conn, from dialerInfo) {
	ctx, cancel := context.WithCancel(n.ctx)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer cancel()
	room, limit := maxUntrustedServing, maxUntrustedFrame
	if from.trusted {
		room, limit = maxServing, maxFrame
	}
	s := &server{network: n, conn: c, from: from, writer: newFrameWriter(c, maxWait), busy: make(chan struct{}, room), requests: make(chan frame)}
	defer close(s.requests)
	r := bufio.NewReader(c)
	for {
		f, err := s.readRequest(r, limit)
		if err != nil {
			return
		}
		if kind := Kind(f.kind); kind == KindTerm || kind == KindRevoke { // all reads or all writes wait for these
			s.respond(f, s.dispatch(ctx, f))
			continue
		}
		for range f.units() {
			s.busy <- struct{}{}
		}
		select {
		case s.requests <- f:
		default:
			wg.Add(1)
			go s.work(ctx, &wg, f) // a closure would keep the payload of the first request in memory
		}
	}
}

// maxIdleWorkers is how many goroutines wait for further requests on a connection.
const maxIdleWorkers = 64

// work serves a request, and then further ones. A new goroutine for each request would spend half of its time on growing
// its stack.
func (s *server) work(ctx context.Context, wg *sync.WaitGroup, f frame) {
	defer wg.Done()
	for more := true; more; f, more = s.nextRequest() {
		s.respond(f, s.handleRequest(ctx, f))
		for range f.units() {
			<-s.busy
		}
	}
}

// nextRequest waits for a request. It returns false if the connection has ended, or if enough goroutines are waiting.
func (s *server) nextRequest() (f frame, ok bool) {
	defer s.idle.Add(-1)
	if s.idle.Add(1) <= maxIdleWorkers {
		f, ok = <-s.requests
	}
	return f, ok
}

// units returns how many requests a frame counts as, see maxServing.
func (f *frame) units() int { return 1 + len(f.payload)/unitSize }

// readRequest reads the next request of at most limit bytes. A connection may be idle for any time, but a request that
// has begun must arrive in time. Otherwise, its sender could hold the memory for the request for ever.
func (s *server) readRequest(r *bufio.Reader, limit int) (frame, error) {
	if _, err := r.Peek(1); err != nil {
		return frame{}, err
	}
	if !hasFrame(r) { // most requests arrive in one piece and need no timer
		s.conn.SetReadDeadline(time.Now().Add(max(frameTimeout, s.network.limits.silence)))
		defer s.conn.SetReadDeadline(time.Time{})
	}
	return readFrame(r, limit)
}

func (s *server) respond(request frame, r Response) {
	f := frame{id: request.id, kind: byte(r.Status), payload: r.Payload}
	if err := s.writer.write(context.Background(), Kind(request.kind), f); err != nil {
		s.conn.Close()
	}
}

// handleRequest serves a request until its deadline. If the deadline has already passed, it does nothing and returns
// [StatusLate].
func (s *server) handleRequest(ctx context.Context, f frame) Response {
	left := f.deadline - s.network.clock()
	if left <= 0 {
		return errorResponse(StatusLate, "the request arrived after its deadline and was not processed")
	}
	ctx, cancel := context.WithTimeout(ctx, min(left, maxWait))
	defer cancel()
	return s.dispatch(ctx, f)
}

func (s *server) dispatch(ctx context.Context, f frame) Response {
	kind := Kind(f.kind)
	if !s.from.trusted && kind != KindIntroduce && kind != KindAdmit {
		return errorResponse(StatusForbidden, "only members of the cluster may send this request")
	}
	return s.network.cfg.Local.Serve(ctx, Request{Kind: kind, From: s.from.member, Payload: f.payload})
}
