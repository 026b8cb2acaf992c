package remoting

import (
	"cmp"
	"context"
	"time"

	"namesrv/remoting/protocol"
)

// maxPending is how many requests of one connection may be unanswered before the server stops reading from the
// connection.
const maxPending = 1024

// maxPooled is how many requests of one connection can be in goroutine pools at a time, running or in the queue of a
// pool. Further requests wait in the dispatcher of the connection, so that a few connections cannot occupy a whole
// pool. For requests with Processor.Ordered, the limit is 1.
const maxPooled = 64

// The server estimates the memory of a waiting request as the size of its frame, plus jobBytes, plus fieldBytes for
// each field of its header. Long texts in the header count, too, see sizeOfRequest.
const (
	jobBytes   = 512
	fieldBytes = 100
)

// clientTimeout is the longest time that a client is expected to wait for a response. Brokers wait 3 s for most answers.
const clientTimeout = 10 * time.Second

// orderedTimeout replaces clientTimeout for requests with Processor.Ordered. Brokers wait 24 s for a registration, which
// must also cover its execution. A flood of slow registrations delays other changes by about this time.
const orderedTimeout = 15 * time.Second

// lateResponse is the age of a request after which its client may time out at any moment. Brokers wait 3 s for most answers.
// A disconnection right after such a late response may be only this timeout, so it does not prove that the client is dead.
const lateResponse = 2 * time.Second

// closedTimeout is how long a one-way request may wait if its connection is closed.
const closedTimeout = 3 * time.Second

// dispatcher runs the requests of one connection in goroutine pools. Conn.mu guards its fields.
type dispatcher struct {
	conn *Conn

	running int // number of unfinished requests: waiting or running
	oneWay  int // number of unfinished one-way requests, which get no response; queries that wait for a read index are not counted
	bytes   int // total memory of all unfinished requests in bytes

	awaitedUntil time.Duration // until when the client may wait for a response that is late or that a Handler has withheld, counted from the start of the server

	orderedSince time.Duration // job.queued of the running ordered request; only its goroutine uses the field, without Conn.mu

	ordered   concurrencyLimit // requests with Processor.Ordered, which run one after another
	unordered concurrencyLimit // all other requests
}

// concurrencyLimit limits how many requests of one connection are in goroutine pools at the same time. Further requests wait here,
// in the order in which they have arrived.
type concurrencyLimit struct {
	limit   int
	pooled  int   // number of requests in pools
	newest  int   // memory of the ordered request that is in a pool, in bytes, or 0; has no meaning for unordered requests
	waiting []job // requests that wait until the number in pools is below the limit
}

// job is a request that a goroutine pool executes.
type job struct {
	proc   *Processor
	req    *protocol.Command
	memory []byte // memory of the request's frame, if the frame is large
	size   int    // memory of the request in bytes
	turn   int64  // result of uploads.await, or 0

	inOneWay bool          // dispatcher.oneWay counts the request
	queued   time.Duration // when the request began to wait for a pool or for its turn, counted from the start of the server
	arrived  time.Duration // when a query began to wait for ServerConfig.Refresh; 0 for other requests
}

// isOverdue reports whether the request has waited for so long that its sender has given up.
func (j job) isOverdue(now time.Duration) bool {
	if j.proc.Ordered {
		return now-j.queued > orderedTimeout
	}
	return now-j.queued > clientTimeout
}

// refusal returns the response to a request that the server cannot execute, see Processor.Refuse.
func (j job) refusal(errorResponse *protocol.Command) *protocol.Command {
	if j.proc.Refuse == nil {
		return errorResponse
	}
	return j.proc.Refuse(j.req, errorResponse)
}

func (d *dispatcher) lane(j job) *concurrencyLimit {
	if j.proc.Ordered {
		return &d.ordered
	}
	return &d.unordered
}

// isFullLocked reports whether the server must stop reading requests from the connection. The ordered request
// that is in a pool does not count. Otherwise, the heartbeats of a broker would stay unread while its large registration
// waits for other clients.
func (d *dispatcher) isFullLocked() bool {
	return d.bytes-d.ordered.newest > d.conn.srv.cfg.HighWater || d.running >= maxPending
}

// admit must be called for requests that cannot be answered immediately. It adds their number, and their memory in
// bytes, to the totals of the connection. If it returns false, the memory budget of the server is used up, and the
// caller must call refuse for each request, which also subtracts it from these totals.
func (d *dispatcher) admit(requests, size int) bool {
	c := d.conn
	c.mu.Lock()
	d.running += requests
	d.bytes += size
	c.memory.arriving = 0 // the frame is complete now, and dispatcher.bytes counts its memory
	c.memory.updateLocked()
	many := d.bytes > uncounted
	c.mu.Unlock()
	if many && !c.srv.memory.hasRoomForRequests() {
		return false
	}
	c.srv.awaitMemory(c.ended)
	return !many || !c.srv.memory.exceeded() // if the memory budget is still exceeded, there is no slow connection left to close
}

// doneLocked must be called when requests are finished. It subtracts their number, and their memory in bytes, from the
// totals of the connection.
func (d *dispatcher) doneLocked(requests, size int) {
	d.running -= requests
	d.bytes -= size
	d.conn.memory.updateLocked()
	d.conn.progress.Broadcast()
}

// enqueue gives a request to the goroutine pool of its processor, or refuses the request if the memory budget is used
// up.
func (d *dispatcher) enqueue(j job) {
	if j.req.OneWay() {
		j.inOneWay = true
		d.conn.mu.Lock()
		d.oneWay++
		d.conn.mu.Unlock()
	}
	if !d.admit(1, j.size) {
		d.refuse(j)
		return
	}
	d.submit(j)
}

// submit gives a request to the goroutine pool of its processor. If too many requests of this connection are already in
// pools, the request first waits in the dispatcher.
func (d *dispatcher) submit(j job) {
	j.queued = cmp.Or(j.queued, d.conn.srv.now())
	d.conn.mu.Lock()
	l := d.lane(j)
	if l.pooled >= l.limit {
		l.waiting = append(l.waiting, j)
		d.conn.mu.Unlock()
		return
	}
	l.pooled++
	l.newest = j.size
	d.conn.mu.Unlock()
	d.submitCounted(j)
}

// submitCounted gives a request to the goroutine pool of its processor. The caller must have counted the request in
// lane.pooled. If the queue of the pool is full, submitCounted answers the request with an error, and tries the same
// with the next waiting request of this connection.
func (d *dispatcher) submitCounted(j job) {
	l := d.lane(j)
	for ok := true; ok; j, ok = d.nextWaiting(l) {
		if next := j; next.proc.Pool.submit(func() { d.run(next) }) {
			return
		}
		d.refuse(j)
	}
}

// nextWaiting must be called when a request has left its goroutine pool. It returns the next request from lane.waiting,
// which the caller must run or give to a pool. If no request is waiting, it returns false, and subtracts one from
// lane.pooled, the number of requests in pools.
func (d *dispatcher) nextWaiting(l *concurrencyLimit) (job, bool) {
	d.conn.mu.Lock()
	defer d.conn.mu.Unlock()
	if len(l.waiting) == 0 {
		l.waiting, l.newest = nil, 0
		l.pooled--
		d.conn.progress.Broadcast()
		return job{}, false
	}
	j := l.waiting[0]
	l.waiting[0] = job{}
	l.waiting, l.newest = l.waiting[1:], j.size
	d.conn.progress.Broadcast()
	return j, true
}

// run executes a request on a goroutine of a pool. It then executes further requests of the same connection that wait
// in the dispatcher, as long as they belong to the same pool. If other tasks wait in the queue of the pool, those run
// first.
func (d *dispatcher) run(j job) {
	pool := j.proc.Pool
	for {
		d.handle(j)
		next, ok := d.nextWaiting(d.lane(j))
		switch {
		case !ok:
			return
		case next.proc.Pool != pool:
			d.submitCounted(next)
			return
		case pool.requeue(func() { d.run(next) }):
			return
		}
		j = next
	}
}

// awaitAll waits until all requests of a closed connection are done. The connection's goroutine calls it before it
// ends, so that Server.Close waits for these requests, too.
func (d *dispatcher) awaitAll() {
	d.conn.mu.Lock()
	defer d.conn.mu.Unlock()
	for d.running > 0 {
		d.conn.progress.Wait()
	}
}

// awaitOrdered waits until a closed connection has no running or waiting requests with Processor.Ordered. It then
// returns the kind and the error of the connection's last event.
func (d *dispatcher) awaitOrdered() (EventKind, error) {
	c := d.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	for d.ordered.pooled > 0 {
		c.progress.Wait()
	}
	return c.kind, c.err
}

// handle executes a request and sends its response. If the client has already disconnected, requests that need a response
// are skipped. Requests that have waited too long are refused. Otherwise, a client could send thousands of slow requests
// at once, and keep the server busy for minutes.
func (d *dispatcher) handle(j job) {
	srv := d.conn.srv
	srv.awaitMemory(nil)
	began := srv.now()
	if !d.conn.IsOpen() && (!j.req.OneWay() || began-j.queued > closedTimeout) {
		d.finish(j, nil)
		return
	}
	if j.isOverdue(began) {
		d.refuse(j)
		return
	}
	if j.proc.Ordered {
		d.orderedSince = j.queued
	}
	resp := d.call(j)
	srv.observe(j.req, resp, began)
	d.finish(j, resp)
	srv.awaitMemory(d.conn.ended)
}

func (d *dispatcher) call(j job) (resp *protocol.Command) {
	defer func() {
		if cause := recover(); cause != nil {
			resp = d.conn.srv.panicked(j, cause)
		}
	}()
	ctx := d.conn.srv.ctx
	if j.arrived > 0 {
		ctx = context.WithValue(ctx, waitedKey{}, d.conn.srv.now()-j.arrived)
	}
	return j.proc.Handle(ctx, d.conn, j.req)
}

type waitedKey struct{}

// Waited returns how long a query had waited for ServerConfig.Refresh and its pool before its Handler was called with
// ctx. It returns 0 for other requests.
func Waited(ctx context.Context) time.Duration {
	waited, _ := ctx.Value(waitedKey{}).(time.Duration)
	return waited
}

// refuse ends a request without executing it. The response has the code SystemBusy, unless Processor.Refuse replaces it.
func (d *dispatcher) refuse(j job) {
	resp := protocol.NewResponse(protocol.SystemBusy, remarkBusy)
	d.conn.srv.observe(j.req, resp, d.conn.srv.now())
	d.finish(j, j.refusal(resp))
}

// finish must be called when a request is done. It queues the response for sending, and releases the memory of the
// request.
func (d *dispatcher) finish(j job, resp *protocol.Command) {
	if j.memory != nil {
		reuseFrameMemory(j.memory)
		d.conn.srv.uploads.release(j.turn, true)
	}
	c := d.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	switch now := c.srv.now(); {
	case j.inOneWay:
		d.oneWay--
	case j.req.OneWay():
	case resp == nil:
		d.awaitedUntil = now + clientTimeout
	case j.queued > 0 && now-j.queued > lateResponse:
		d.awaitedUntil = max(d.awaitedUntil, now+lateResponse)
	}
	c.responses.addLocked(j.req, resp)
	d.doneLocked(1, j.size)
	c.responses.flushSoonLocked()
}

func (s *Server) observe(req, resp *protocol.Command, began time.Duration) {
	result := protocol.Success
	if resp != nil {
		result = resp.Code
	}
	s.cfg.OnRequest(req.Code, result, s.now()-began)
}
