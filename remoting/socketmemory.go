package remoting

import (
	"context"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"namesrv/internal/sockets"
)

// socketInterval is the time between two measurements of the kernel's buffers.
const socketInterval = 50 * time.Millisecond

// unreported is how many bytes a connection may write before it tells the socketMeter, which all CPUs share.
const unreported = 4 << 10

// socketMeter makes sure that the server does not write faster than it measures the kernel's buffers. A timer is not
// enough: thousands of connections can write a gigabyte while the goroutine that measures waits for a CPU.
type socketMeter struct {
	written   atomic.Int64 // bytes that connections have announced since the last measurement
	measuring turn
}

// announceWrite counts bytes that a connection is about to write. When all connections together have written a quarter
// of the memory limit, the caller measures the kernel's buffers, or waits while another connection does.
func (s *Server) announceWrite(bytes int, ended <-chan struct{}) {
	most := max(s.memory.limit.Load()/4, 2*maxWrite)
	for s.sockets.written.Add(int64(bytes)) > most && s.sockets.measuring.take(ended) {
		if s.sockets.written.Load() > most { // otherwise, another connection has just measured
			s.measureSockets()
		}
		s.sockets.measuring.release()
	}
}

// measureSockets closes connections if their buffers in the kernel take too much memory. The caller must hold
// socketMeter.measuring.
func (s *Server) measureSockets() {
	if limit := s.memory.limit.Load(); mayExceedTCPMemory(limit) { // saves a system call for each connection
		s.closeFullSockets(limit)
	}
	s.sockets.written.Store(0)
}

// limitSocketMemory closes connections whenever their buffers in the kernel together take more than ServerConfig.Memory.
// It returns when ctx ends.
//
// These buffers count towards the memory limit of a container. Receive buffers have fixed sizes, see smallReceiveBuffer.
// However, only the kernel knows how much of the answers the clients have not read yet.
func (s *Server) limitSocketMemory(ctx context.Context) {
	tick := time.NewTicker(socketInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		s.sockets.measuring.take(nil)
		s.measureSockets()
		s.sockets.measuring.release()
	}
}

// fullSocket is a connection with unread requests or unsent answers in the kernel.
type fullSocket struct {
	slowConn
	bytes int64
}

// closeFullSockets closes connections if their buffers in the kernel together exceed limit bytes, until they take at most three
// quarters of it. Connections of a host that takes more than half of the limit go first, then those that have been stuck
// longest. Connections with small buffers stay open.
func (s *Server) closeFullSockets(limit int64) {
	var full []fullSocket
	total, perHost := int64(0), map[string]int64{}
	for _, c := range s.openConns() {
		if bytes := socketMemory(c.raw); bytes > 0 {
			full = append(full, fullSocket{slowConn{conn: c, since: time.Duration(c.active.Load())}, bytes})
			total += bytes
			perHost[c.Host()] += bytes
		}
	}
	if total <= limit {
		return
	}
	goal := limit * 3 / 4
	share := goal / int64(len(full)) // all sockets up to this size fit together, for example those with a new heartbeat
	full = slices.DeleteFunc(full, func(f fullSocket) bool { return f.bytes <= share })
	for i := range full {
		full[i].rank = rankOfHost(perHost[full[i].conn.Host()], limit)
	}
	slices.SortFunc(full, func(a, b fullSocket) int { return a.compare(b.slowConn) })
	closed := 0
	for ; total > goal; closed++ {
		full[closed].conn.reset()
		total -= full[closed].bytes
	}
	go func() { // closing waits for the goroutine of each connection, and must not delay the next measurement
		for _, f := range full[:closed] {
			f.conn.shut(Evicted, nil)
		}
	}()
	s.warn("the slowest connections are closed: their buffers in the kernel hold too much memory", "closed", closed, "limit_bytes", limit)
}

// socketMemory returns how many bytes the kernel uses for the buffers of a connection, or 0 if this is unknown.
func socketMemory(nc net.Conn) int64 {
	m := sockets.Measure(nc)
	return int64(m.Received + m.Unsent)
}

// reset ends a connection and frees its buffers in the kernel, without waiting for any goroutine.
func (c *Conn) reset() {
	c.wasReset.Store(true)
	sockets.Reset(c.raw)
}
