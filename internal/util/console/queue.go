package console

import (
	"bytes"
	"io"
	"sync"
	"sync/atomic"
	"time"
)

const (
	maxQueued = 1 << 20 // bytes that can wait for the reader
	lastBytes = 8 << 10 // bytes that Flush keeps for a reader that is too slow for the whole queue
)

// Queue is a writer that never blocks and never fails. Each call of Write is one line. If the queue is full, it drops
// the oldest lines, because the newest ones explain an exit. It also drops lines that its output refuses.
type Queue struct {
	out     io.Writer
	dropped atomic.Uint64

	// Only the goroutine that runs drain uses these two fields.
	reported uint64 // number of dropped lines that notices have named
	torn     bool   // the output ends in the middle of a line

	mu      sync.Mutex // guards the fields below
	lines   [][]byte
	size    int           // sum of the lengths of lines
	drained chan struct{} // closed when drain ends; nil while it does not run
	notice  func(dropped uint64) []byte
}

// NewQueue returns a queue that writes to out. Its goroutine runs only while lines are waiting.
func NewQueue(out io.Writer) *Queue { return &Queue{out: out} }

// setNotice sets the function that formats the line which takes the place of dropped lines.
func (q *Queue) setNotice(notice func(dropped uint64) []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.notice = notice
}

// Dropped returns the number of lines that the queue has dropped so far.
func (q *Queue) Dropped() uint64 { return q.dropped.Load() }

// Write implements io.Writer.
func (q *Queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.lines, q.size = append(q.lines, bytes.Clone(line)), q.size+len(line)
	q.shortenLocked(maxQueued)
	if q.drained == nil {
		q.drained = make(chan struct{})
		go q.drain()
	}
	return len(line), nil
}

// Flush waits until all lines are written, but not beyond the deadline. After half of the time, it drops all but the
// last lines, so that a slow reader still gets those.
func (q *Queue) Flush(deadline time.Time) {
	q.waitAfterShortening(maxQueued, time.Until(deadline)/2)
	q.waitAfterShortening(lastBytes, time.Until(deadline))
}

func (q *Queue) waitAfterShortening(size int, timeout time.Duration) {
	q.mu.Lock()
	q.shortenLocked(size)
	drained := q.drained
	q.mu.Unlock()
	if drained != nil {
		select {
		case <-drained:
		case <-time.After(timeout):
		}
	}
}

// shortenLocked drops the oldest lines until the rest fits into size bytes. The newest line always stays.
func (q *Queue) shortenLocked(size int) {
	for q.size > size && len(q.lines) > 1 {
		q.popLocked()
		q.dropped.Add(1)
	}
}

func (q *Queue) popLocked() (line []byte) {
	line, q.lines[0] = q.lines[0], nil
	q.lines, q.size = q.lines[1:], q.size-len(line)
	return line
}

// drain writes lines until the queue is empty.
func (q *Queue) drain() {
	for {
		q.mu.Lock()
		if len(q.lines) == 0 {
			close(q.drained)
			q.lines, q.drained = nil, nil
			q.mu.Unlock()
			return
		}
		line, dropped, notice := q.popLocked(), q.dropped.Load(), q.notice
		q.mu.Unlock()
		if dropped > q.reported && notice != nil && q.write(notice(dropped-q.reported)) {
			q.reported = dropped
		}
		if !q.write(line) {
			q.dropped.Add(1)
		}
	}
}

// write reports whether the output has taken the whole line. A full disk can take a part of a line. The next line then
// begins with a line break, so that it can be parsed.
func (q *Queue) write(line []byte) bool {
	if q.torn {
		line = append([]byte{'\n'}, line...)
	}
	n, err := q.out.Write(line)
	if n > 0 {
		q.torn = err != nil && line[n-1] != '\n'
	}
	return err == nil
}
