package simulator

import (
	"bufio"
	"context"
	"net"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/simulator/network"
)

// Flags of a frame.
const isResponse, isOneWay = 1, 2

// callLimit is how long Java waits for a connection, and for most answers.
const callLimit = 3 * time.Second

// process is one run of a simulated broker or client. Like Java, it keeps one connection to each peer, and closes it when an
// answer is late.
type process struct {
	*network.Process
	w       *world
	ctx     context.Context // ends with the process
	cancel  context.CancelFunc
	resumed chan struct{} // nil unless the process hangs
	hasHung bool
	conns   map[*peer]*conn
	opaque  int32

	isImpatient bool // it gives up sooner than real clients
}

// conn is a connection to the client port of a peer.
type conn struct {
	*network.Conn
	calls map[int32]chan *rocketmq.Frame
}

func (w *world) newProcess(h *network.Host) *process {
	p := &process{Process: h.Start(), w: w, conns: make(map[*peer]*conn)}
	p.ctx, p.cancel = context.WithCancel(w.ctx)
	context.AfterFunc(p.ctx, p.Kill)
	return p
}

// runs waits while the process hangs, and returns false if it has ended.
func (p *process) runs() bool {
	for p.resumed != nil && p.ctx.Err() == nil {
		resumed := p.resumed
		p.w.unlocked(func() {
			select {
			case <-resumed:
			case <-p.ctx.Done():
			}
		})
	}
	return p.ctx.Err() == nil
}

func (p *process) sleep(d time.Duration) bool { return p.w.sleep(p.ctx, d) && p.runs() }

// every runs a task at a fixed rate. A task that is late runs at once.
func (p *process) every(first, period time.Duration, task func()) {
	p.w.spawn(func() {
		for next := time.Now().Add(first); p.sleep(time.Until(next)); {
			next = next.Add(time.Since(next).Truncate(period) + period)
			task()
		}
	})
}

// connect returns the connection to a peer, or nil if it cannot open one.
func (p *process) connect(to *peer) *conn {
	if c := p.conns[to]; c != nil {
		return c
	}
	ctx, cancel := context.WithTimeout(p.ctx, callLimit)
	defer cancel()
	var nc net.Conn
	p.w.unlocked(func() { nc, _ = p.Dial(ctx, to.addr(clientPort).String()) })
	switch {
	case nc == nil:
	case !p.runs() || p.conns[to] != nil:
		nc.Close()
	default:
		c := &conn{nc.(*network.Conn), make(map[int32]chan *rocketmq.Frame)}
		p.conns[to] = c
		p.w.spawn(func() {
			p.read(c, func(*rocketmq.Frame) *rocketmq.Frame { return &rocketmq.Frame{Code: rocketmq.NotSupported} })
			p.hangUp(to, c)
		})
	}
	return p.conns[to]
}

// read passes answers to their calls and requests to serve, until the connection ends.
func (p *process) read(c *conn, serve func(*rocketmq.Frame) *rocketmq.Frame) {
	defer c.Close()
	for in := bufio.NewReader(c); ; {
		var f *rocketmq.Frame
		p.w.unlocked(func() { f, _ = rocketmq.ReadFrame(in) })
		switch {
		case !p.runs() || f == nil:
			return
		case f.Flag&isResponse == 0:
			p.w.spawn(func() {
				if response := serve(f); p.runs() {
					response.Opaque, response.Flag = f.Opaque, isResponse
					c.send(response)
				}
			})
		case c.calls[f.Opaque] != nil:
			c.calls[f.Opaque] <- f
			delete(c.calls, f.Opaque)
		}
	}
}

// send ignores errors, because the next read has them, too.
func (c *conn) send(f *rocketmq.Frame) {
	f.Language = "JAVA"
	_, _ = c.Write(f.Encode())
}

func (p *process) hangUp(to *peer, c *conn) {
	if c.Close(); p.conns[to] == c {
		delete(p.conns, to)
	}
	for _, call := range c.calls {
		close(call)
	}
	clear(c.calls)
}

// reply is the outcome of a request.
type reply struct {
	*rocketmq.Frame // nil if there was no response
	from            *peer
	over            *conn
	queried         time.Time
}

func (r reply) isOK() bool { return r.Frame != nil && r.Code == rocketmq.Success }

// isIsolated reports whether the peer says that no majority has confirmed the response.
func (r reply) isIsolated() bool { return strings.Contains(r.Remark, "alone") }

func (p *process) call(to *peer, f *rocketmq.Frame) reply { return p.callWithin(callLimit, to, f) }

func (p *process) callWithin(limit time.Duration, to *peer, f *rocketmq.Frame) reply {
	r := reply{from: to, over: p.connect(to), queried: time.Now()}
	if r.over == nil {
		return r
	}
	p.opaque++
	responded := make(chan *rocketmq.Frame, 1)
	f.Opaque, r.over.calls[p.opaque] = p.opaque, responded
	r.over.send(f)
	p.w.unlocked(func() {
		select {
		case r.Frame = <-responded:
		case <-time.After(limit):
		}
	})
	if !p.runs() || r.Frame == nil {
		r.Frame = nil
		p.hangUp(to, r.over)
	}
	p.checkHostLoss(f, r)
	return r
}
