package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"sync"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

const (
	allTimed        = 1000             // each connection measures the response times of its first 1000 requests
	sampleEvery     = 16               // after the first requests, a connection measures every 16th response time
	responseTimeout = 30 * time.Second // longest wait for a response before the benchmark fails
)

// line is one connection of the load generator. It sends the same encoded requests again and again. For each response, it
// sends another request, so that the number of unanswered requests stays the same.
type line struct {
	nc     net.Conn
	r      *bufio.Reader
	w      *bufio.Writer
	frames [][]byte
	next   int  // index of the next frame to send
	plain  bool // the server echoes the requests, so do not check the responses

	refused int    // number of responses that were not a success
	refusal string // header of the last response that was not a success
}

// generator sends requests to one server over several connections. The connections stay open between measurements,
// because a name server removes a broker when its connection closes.
type generator struct {
	depth int // requests in flight on each connection
	lines []*line
	warm  warmUp
}

// outcome is the result of one measurement of a server.
type outcome struct {
	rate float64       // answers per second
	p99  time.Duration // 99th percentile of the response times
	cpu  time.Duration // processor time of the server for one response
}

// newGenerator opens the connections that one kind of load needs. Set plain for the echo server, which sends each
// request back instead of a RocketMQ answer.
func newGenerator(ctx context.Context, addr string, plain bool, w workload) (*generator, error) {
	g := &generator{depth: w.depth}
	var d net.Dialer
	for _, f := range w.frames() {
		nc, err := d.DialContext(ctx, "tcp", addr)
		if err != nil {
			g.close()
			return nil, err
		}
		if err := firstRequest(nc, plain); err != nil {
			nc.Close()
			g.close()
			return nil, err
		}
		g.lines = append(g.lines, &line{
			nc: nc, r: bufio.NewReaderSize(nc, 32<<10), w: bufio.NewWriterSize(nc, 16<<10), frames: f, plain: plain,
		})
	}
	return g, nil
}

// firstRequest sends one request on a new connection and waits for the response. If the connection does not work, the
// benchmark fails before the first measurement.
func firstRequest(nc net.Conn, plain bool) error {
	if plain {
		return nil
	}
	if _, err := nc.Write(rocketmq.RouteOf("none").Encode()); err != nil {
		return err
	}
	_, err := rocketmq.ReadFrame(nc)
	return err
}

func (g *generator) close() {
	for _, l := range g.lines {
		l.nc.Close()
	}
}

// run sends requests to the server s for the duration d and measures its speed.
func (g *generator) run(s *system, d time.Duration) (outcome, error) {
	before, err := s.cpu()
	if err != nil {
		return outcome{}, err
	}
	counts, samples, errs := make([]int, len(g.lines)), make([][]time.Duration, len(g.lines)), make([]error, len(g.lines))
	begin := time.Now()
	var wg sync.WaitGroup
	for i, l := range g.lines {
		wg.Go(func() { counts[i], samples[i], errs[i] = l.run(begin.Add(d), g.depth) })
	}
	wg.Wait()
	took := time.Since(begin)
	after, err := s.cpu()
	if i := slices.IndexFunc(errs, func(err error) bool { return err != nil }); i >= 0 {
		return outcome{}, errs[i] // one error is enough, because usually all connections fail for the same reason
	}
	if err != nil {
		return outcome{}, err
	}
	total, refused, refusal := 0, 0, ""
	for i, l := range g.lines {
		total += counts[i]
		if l.refused > 0 {
			refused, refusal = refused+l.refused, l.refusal
		}
		l.refused = 0
	}
	if refused == total {
		return outcome{}, fmt.Errorf("no answer is a success: %s", refusal)
	}
	if refused > 0 {
		progress("%d of %d answers do not count, because they are not a success: %s", refused, total, refusal)
		total -= refused
	}
	all := slices.Concat(samples...)
	slices.Sort(all)
	return outcome{
		rate: float64(total) / took.Seconds(), p99: quantile(all, 0.99), cpu: (after - before) / time.Duration(max(total, 1)),
	}, nil
}

func quantile(sorted []time.Duration, q float64) time.Duration {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[int(q*float64(len(sorted)-1))]
}

// run sends requests until the given time. Then it waits for the missing answers.
func (l *line) run(until time.Time, depth int) (count int, samples []time.Duration, err error) {
	if err := l.nc.SetDeadline(until.Add(responseTimeout)); err != nil {
		return 0, nil, err
	}
	sent := make([]time.Time, 0, depth) // send times of the requests in flight, oldest first
	for {
		now := time.Now()
		if now.Before(until) {
			for len(sent) < depth {
				if _, err := l.w.Write(l.frames[l.next%len(l.frames)]); err != nil {
					return count, samples, err
				}
				l.next++
				sent = append(sent, now)
			}
			if err := l.w.Flush(); err != nil {
				return count, samples, err
			}
		}
		if len(sent) == 0 {
			return count, samples, nil
		}
		got, err := l.receive(len(sent))
		if err != nil {
			return count, samples, err
		}
		now = time.Now()
		for _, t := range sent[:got] {
			if count++; count <= allTimed || count%sampleEvery == 0 {
				samples = append(samples, now.Sub(t))
			}
		}
		sent = append(sent[:0], sent[got:]...)
	}
}

// receive waits for one response. It then also reads the responses that are already complete in the read buffer, but not
// more than limit answers in total. It returns the number of responses that it has read.
func (l *line) receive(limit int) (int, error) {
	for got := 0; ; got++ {
		if got == limit || got > 0 && !l.hasFrame() {
			return got, nil
		}
		if err := l.receiveOne(); err != nil {
			return got, err
		}
	}
}

// hasFrame reports whether the read buffer of the connection contains a complete answer.
func (l *line) hasFrame() bool {
	if l.r.Buffered() < 4 {
		return false
	}
	head, err := l.r.Peek(4)
	return err == nil && l.r.Buffered() >= 4+int(binary.BigEndian.Uint32(head))
}

// receiveOne reads one response. If the response is not a success, it is counted as refused.
func (l *line) receiveOne() error {
	head, err := l.r.Peek(8)
	if err != nil {
		return err
	}
	total, header := int(binary.BigEndian.Uint32(head)), int(binary.BigEndian.Uint32(head[4:])&0xffffff)
	if !l.plain {
		text, err := l.r.Peek(8 + header)
		if err != nil {
			return err
		}
		if !bytes.Contains(text[8:], []byte(`"code":0,`)) {
			l.refused, l.refusal = l.refused+1, string(text[8:])
		}
	}
	_, err = l.r.Discard(4 + total)
	return err
}
