package remoting

import "sync"

// maxIdle is the maximum number of goroutines that a pool keeps while they have no work. All others end. Writes come in waves
// of hundreds, one for each commit, and a new goroutine would have to grow its stack each time.
const maxIdle = 512

// Pool runs requests on a limited number of goroutines, which start on demand. Further requests wait in a queue of
// limited length. Several processors of one server can share a pool. The server closes its pools when it stops.
type Pool struct {
	name    string
	workers int
	limit   int // maximum number of requests that run or wait
	wg      sync.WaitGroup

	mu     sync.Mutex // this mutex guards the fields below
	work   sync.Cond  // signals a new task, or that the pool is closed
	queue  []func()   // waiting tasks
	busy   int        // number of goroutines that execute a task
	idle   int        // number of goroutines that wait for a task
	closed bool
}

// NewPool returns a pool that runs at most the given number of goroutines, and has a queue for the given number of
// requests. If the number of goroutines is less than 1, the pool runs one at a time. NewPool itself starts no
// goroutine.
func NewPool(name string, workers, queue int) *Pool {
	p := &Pool{name: name, workers: max(1, workers)}
	p.limit, p.work.L = p.workers+queue, &p.mu
	return p
}

// Name returns the name of the pool, for metrics.
func (p *Pool) Name() string { return p.name }

// Queued returns the number of waiting requests.
func (p *Pool) Queued() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.queue)
}

// Busy returns the number of requests that are being executed.
func (p *Pool) Busy() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.busy
}

// submit gives a task to a worker or puts it into the queue. It returns false if the queue is full or the pool is
// closed.
func (p *Pool) submit(task func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || p.busy+len(p.queue) >= p.limit {
		return false
	}
	p.queue = append(p.queue, task)
	if len(p.queue) > p.idle && p.busy+p.idle < p.workers {
		p.idle++
		p.wg.Go(p.run)
	}
	p.work.Signal()
	return true
}

// requeue is called by a long task to let waiting tasks run first. If tasks are waiting, it puts the rest of the long task
// at the end of the queue, even if the queue is full, and returns true. Otherwise, it returns false, and the caller must
// do the rest itself.
func (p *Pool) requeue(rest func()) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queue) == 0 {
		return false
	}
	p.queue = append(p.queue, rest)
	return true
}

// run is the main function of each goroutine of the pool. It returns when no task is waiting and the pool is closed or
// has more than maxIdle idle goroutines. The caller must have added the new goroutine to Pool.idle, the number of idle
// goroutines.
func (p *Pool) run() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for {
		for len(p.queue) == 0 {
			if p.closed || p.idle > maxIdle {
				p.idle--
				return
			}
			p.work.Wait()
		}
		task := p.queue[0]
		p.queue[0] = nil
		p.queue = p.queue[1:]
		p.idle--
		p.busy++
		p.mu.Unlock()
		task()
		p.mu.Lock()
		p.busy--
		p.idle++
	}
}

// close makes the pool refuse new tasks. It returns when all earlier tasks are done.
func (p *Pool) close() {
	p.mu.Lock()
	p.closed = true
	p.work.Broadcast()
	p.mu.Unlock()
	p.wg.Wait()
}
