package remoting

import (
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"namesrv/remoting/protocol"
)

// requestReader reads the requests of a connection and answers some of them immediately. Only the goroutine of the
// connection uses it.
type requestReader struct {
	conn    *Conn
	frames  *frameReader
	queries *queries      // queries that have arrived since the last read; nil if there are none
	arrived time.Duration // when execute began to decode the last read, counted from the start of the server
	partial time.Duration // when the first byte of an incomplete frame, TLS handshake or PROXY header arrived, counted from the start of the server; 0 if none is incomplete

	hasLargeBuffer bool // see growReceiveBuffer

	unchecked int           // number of frames since the last check of hasOldBacklog, see also orderedWeight
	nextCheck time.Duration // when hasOldBacklog may ask the kernel again, counted from the start of the server
}

// read reads and executes requests until the connection ends. It returns the last event of the connection, and the
// error that has ended the connection, if any.
func (r *requestReader) read() (EventKind, error) {
	c := r.conn
	for {
		if err := r.execute(); err != nil {
			return Errored, err
		}
		if r.isTrickling() || r.hasOldBacklog() {
			return Idle, nil
		}
		c.memory.setArriving(r.frames.needs()) // count the memory first, because a client that does not read can block flush and awaitRoom
		r.growReceiveBuffer()
		c.answers.flush()
		if !r.awaitRoom() {
			return c.finish()
		}
		n, err := r.frames.fill()
		if n > 0 {
			c.touch()
		}
		switch {
		case err == nil:
		case errors.Is(err, os.ErrDeadlineExceeded):
			if r.timeLeft() <= 0 {
				return Idle, nil
			}
			if !r.extendDeadline() {
				return c.finish()
			}
		default:
			return kindOf(err, Closed), err
		}
	}
}

// execute decodes all requests that have arrived completely, and answers each of them or gives it to a goroutine pool.
// Requests that need up-to-date data wait together for one read index, see ServerConfig.Refresh.
func (r *requestReader) execute() error {
	r.conn.yieldIfBusy()
	r.arrived = r.conn.srv.now()
	count := 0
	for ; ; count++ {
		frame, memory, err := r.frames.next()
		if err != nil {
			return err
		}
		if frame == nil {
			break
		}
		r.partial = 0
		if err := r.handleFrame(frame, memory); err != nil {
			return err
		}
	}
	if r.queries != nil {
		r.queries.refresh()
		r.queries = nil
	}
	if count > 1 { // a single request, such as a heartbeat, must not make its connection wait
		r.conn.markBusyIfSlow(r.arrived)
	}
	return nil
}

// handleFrame decodes one frame. It then answers the request, gives it to a goroutine pool, or adds it to the queries
// that wait for up-to-date data. The arguments are the results of frameReader.next. After an error, the caller must
// close the connection.
func (r *requestReader) handleFrame(frame, memory []byte) error {
	req := requests.Get().(*protocol.Command)
	if err := r.decode(req, frame, memory); err != nil {
		return err
	}
	if !r.conn.asked.Load() { // mark the connection as used before the client can receive an answer
		r.conn.asked.Store(true)
	}
	r.unchecked++
	if req.IsResponse() {
		return nil
	}
	proc := r.conn.srv.processors[req.Code]
	if proc == nil {
		proc = &r.conn.srv.cfg.Default
	}
	if proc.Ordered {
		r.unchecked += orderedWeight
	}
	if proc.Arrived != nil {
		proc.Arrived(r.conn, req)
	}
	j := job{proc: proc, req: req, memory: memory, size: sizeOfRequest(req, frame)}
	switch {
	case memory != nil: // large requests run in a pool, because they could delay small requests on this goroutine
		r.conn.dispatcher.enqueue(j)
	case proc.Query && !r.conn.srv.cfg.IsCurrent():
		if r.queries == nil {
			r.queries = &queries{conn: r.conn, began: r.arrived}
		}
		r.queries.add(j)
	case proc.Inline != nil:
		if answered := r.conn.answerInline(j, r.arrived); !answered {
			r.conn.dispatcher.enqueue(j)
		}
	default:
		r.conn.dispatcher.enqueue(j)
	}
	return nil
}

// decode decodes the frame of a request. Large headers are decoded one after another, because escapes and invalid UTF-8
// need several times the memory that the budget counts for the frame.
func (r *requestReader) decode(req *protocol.Command, frame, memory []byte) error {
	size := protocol.HeaderSize(frame)
	if size > slowHeader {
		r.conn.yield()
	}
	if min(size, len(frame)) <= maxCopied {
		return decode(req, frame, memory)
	}
	if size > protocol.MaxRequestHeader {
		return fmt.Errorf("%w: the header of a request has %d bytes", protocol.ErrFrame, size)
	}
	if !r.conn.srv.decoding.take(r.conn.ended) {
		return net.ErrClosed
	}
	defer r.conn.srv.decoding.release()
	return decode(req, frame, memory)
}

// usualHeader is the size of a header, in bytes, up to which the texts in it are too short to be worth counting.
const usualHeader = 512

// sizeOfRequest returns the memory of a request and its frame, in bytes. The texts of the header are copies, and invalid
// UTF-8 makes them up to three times as long as in the frame.
func sizeOfRequest(req *protocol.Command, frame []byte) int {
	size := cap(frame) + jobBytes + fieldBytes*len(req.ExtFields)
	if len(frame)-len(req.Body) > usualHeader {
		size += len(req.Remark)
		for name, value := range req.ExtFields {
			size += len(name) + len(value)
		}
	}
	return size
}

// reportIncomplete calls Processor.Arrived with the header of a large request whose connection has ended before the
// body was complete. Other clients can fill the memory budget or slow down the server, so that this happens to every
// registration of a broker. The header still shows that the broker is alive.
func (r *requestReader) reportIncomplete() {
	frame := r.frames.large
	var req protocol.Command
	if len(frame) < 4 || req.Decode(frame[4:min(len(frame), readBuffer)]) != nil || req.IsResponse() {
		return
	}
	req.Body = nil
	if proc := r.conn.srv.processors[req.Code]; proc != nil && proc.Arrived != nil {
		proc.Arrived(r.conn, &req)
	}
}

// isTrickling reports whether a client has been sending the same frame for longer than the idle timeout. The server then
// closes the connection. Otherwise, a client could keep it open forever by sending a byte now and then.
func (r *requestReader) isTrickling() bool {
	if !r.frames.hasPartial() {
		return false
	}
	r.startTimeout()
	return r.conn.srv.now()-r.partial >= r.conn.idle
}

// backlogInterval is the number of frames after which hasOldBacklog may ask the kernel again.
const backlogInterval = 32

// orderedWeight is how many further frames a request with Processor.Ordered counts as, because it can be very slow.
const orderedWeight = 7

// hasOldBacklog reports whether the server is reading requests that have waited too long in the kernel. The server then
// closes the connection. The kernel can hold a million requests for all connections, and even refusing them takes long. The age of
// the backlog is the time since its newest byte arrived.
func (r *requestReader) hasOldBacklog() bool {
	if r.unchecked < backlogInterval {
		return false
	}
	r.unchecked = 0
	now := r.conn.srv.now()
	if now < r.nextCheck {
		return false
	}
	r.nextCheck = now + r.conn.srv.maxBacklog/100 // saves system calls on fast connections
	return hasUnread(r.conn.raw) && sinceLastData(r.conn.raw) > r.conn.srv.maxBacklog
}

// startTimeout must be called when the first byte of a frame, TLS handshake or PROXY header has arrived. It starts the
// time limit for the remaining bytes. Further calls have no effect until all bytes have arrived.
func (r *requestReader) startTimeout() {
	if r.partial > 0 {
		return
	}
	r.partial = r.conn.srv.now()
	if !r.conn.asked.Load() {
		r.extendDeadline()
	}
}

// timeLeft returns how long the connection may stay open if no more bytes arrive. A TLS handshake, a PROXY header and the
// first request must be complete within ServerConfig.FirstRequest, even if bytes keep arriving. Only a large first request
// may take longer.
func (r *requestReader) timeLeft() time.Duration {
	c := r.conn
	now := c.srv.now()
	left := c.idle - (now - time.Duration(c.active.Load()))
	isLarge := r.frames != nil && len(r.frames.large) > maxCopied // r.frames is nil while ServerConfig.Wrap runs
	if r.partial == 0 || c.asked.Load() || isLarge {
		return left
	}
	return min(left, c.srv.cfg.FirstRequest-(now-r.partial))
}

// extendDeadline sets the read deadline to the time at which the connection must be closed if no more bytes arrive. It
// is not called for each read, because setting a deadline takes more time than decoding a request. It returns false if
// the server must not read from the connection any more.
func (r *requestReader) extendDeadline() bool {
	c := r.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.draining || c.closed {
		return false
	}
	_ = c.nc.SetReadDeadline(time.Now().Add(r.timeLeft()))
	return true
}

// awaitRoom blocks while the connection has too many unanswered requests or unsent answers. It returns false if the
// server must not read from the connection any more.
func (r *requestReader) awaitRoom() bool {
	c := r.conn
	c.mu.Lock()
	defer c.mu.Unlock()
	paused := false
	for !c.closed && !c.draining && (c.answers.unsentLocked() > c.srv.cfg.HighWater || c.dispatcher.isFullLocked()) {
		paused = true
		c.progress.Wait()
	}
	if paused { // restart the timeouts, because the server did not read during the pause
		c.touch()
		r.partial = 0
	}
	return !c.closed && !c.draining
}
