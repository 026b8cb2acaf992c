package remoting

import (
	"slices"
	"sync"
	"time"

	"namesrv/remoting/protocol"
)

// queryBatch holds the requests with Processor.Query that arrived in one read from a connection. They must be answered
// from up-to-date data, so they wait together until ServerConfig.Refresh has updated it. Their responses are then sent
// together.
type queryBatch struct {
	conn       *Conn
	jobs       []job
	size       int           // total memory of these queries in bytes
	began      time.Duration // time from the start of the server to the arrival of the queries
	isUpToDate bool          // the data is up to date; false if it could not be updated
}

func (q *queryBatch) add(j job) {
	q.jobs = append(q.jobs, j)
	q.size += j.size
}

// refresh begins to update the data for the queries, and does not wait for the end of the update.
func (q *queryBatch) refresh() {
	if !q.conn.dispatcher.admit(len(q.jobs), q.size) {
		for _, j := range q.jobs {
			q.conn.dispatcher.refuse(j)
		}
		return
	}
	q.conn.srv.cfg.Refresh(q.refreshed)
}

// refreshed is called when the update for the queries has ended; current says whether it has succeeded. The queries are then
// answered in the pool Server.writers, which accepts every task. Each connection uses only one goroutine there, because a
// client can have a thousand batches of queries waiting.
func (q *queryBatch) refreshed(current bool) {
	c := q.conn
	c.mu.Lock()
	q.isUpToDate, c.ready = current, append(c.ready, q)
	isFirst := len(c.ready) == 1
	c.mu.Unlock()
	if isFirst {
		c.srv.writers.submit(q.respondToAll)
	}
}

// respondToAll answers these queries, and then all others of the connection that have become ready meanwhile.
func (q *queryBatch) respondToAll() {
	for q != nil {
		q = q.respond()
	}
}

// queriesPerCheck is how many queries are answered between two checks of clientTimeout.
const queriesPerCheck = 4

// respond answers the queries, and sends the responses. If the data could not be updated, the queries go to the goroutine
// pools of their processors instead. It returns the next queries of the connection that are ready, or nil.
func (q *queryBatch) respond() (next *queryBatch) {
	c, finished, size := q.conn, 0, 0
	began, late := c.srv.now(), false
	for i, j := range q.jobs {
		q.jobs[i] = job{} // drop the reference: the request object is reused, and could keep a large frame alive while this loop blocks
		if i%queriesPerCheck == 0 {
			late = c.srv.now()-q.began > clientTimeout
		}
		if late {
			c.dispatcher.refuse(j) // otherwise, one burst of slow queries could keep all CPUs busy for minutes
			continue
		}
		isGone := !c.IsOpen() // if the client has gone, nobody needs the response
		if responded := !isGone && q.isUpToDate && c.respondInline(j, j.proc.Inline, q.began); responded || isGone {
			finished, size = finished+1, size+j.size
		} else {
			j.arrived = q.began
			c.dispatcher.submit(j)
		}
	}
	defer c.srv.yieldIfSlow(began)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.responses.flushLocked()
	c.dispatcher.doneLocked(finished, size)
	if c.ready = slices.Delete(c.ready, 0, 1); len(c.ready) > 0 {
		next = c.ready[0]
	}
	return next
}

// requests is a pool of request objects, so that new requests can reuse the memory of answered ones.
var requests = sync.Pool{New: func() any { return new(protocol.Command) }}

// maxReusedFields is the largest number of header fields in a request whose memory is reused. A map never shrinks. With
// a larger map, the next request could take ten times the memory that the server counts for it.
const maxReusedFields = 8

// respondInline calls an Inline function of the request's processor. It returns false if this function has not
// answered, so that the request must go to a goroutine pool. Otherwise, it queues the response, and the caller must flush
// Conn.responses to send it.
func (c *Conn) respondInline(j job, inline InlineHandler, began time.Duration) bool {
	c.srv.awaitMemory(c.ended) // wait before the response takes memory, because all connections can get here at the same time
	resp, ok := c.callInline(j, inline)
	if !ok {
		return false
	}
	c.srv.observe(j.req, resp, began)
	c.mu.Lock()
	c.responses.addLocked(j.req, resp)
	unsent := c.responses.unsentLocked()
	if unsent > uncounted {
		c.memory.updateLocked()
	}
	if unsent >= earlyFlush {
		c.responses.flushLocked()
	}
	c.mu.Unlock()
	if unsent > uncounted {
		c.srv.awaitMemory(c.ended)
	}
	if len(j.req.ExtFields) <= maxReusedFields {
		requests.Put(j.req)
	}
	return true
}

func (c *Conn) callInline(j job, inline InlineHandler) (resp *protocol.Command, ok bool) {
	defer func() {
		if cause := recover(); cause != nil {
			resp, ok = c.srv.panicked(j, cause), true
		}
	}()
	return inline(c, j.req)
}
