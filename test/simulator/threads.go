package simulator

// The size of the executor in RocketMQ's BrokerOuterAPI.
const poolThreads, poolQueue = 4, 32

// threadPool sends a broker's registrations and heartbeats. While four name servers hold back their responses to a
// registration, no heartbeat leaves the broker.
type threadPool struct {
	busy  int
	queue []func()
}

// run executes a task that waits for a response.
func (p *threadPool) run(w *world, task func()) {
	if p.busy == poolThreads {
		p.queue = append(p.queue, task)
		return
	}
	p.busy++
	w.spawn(func() {
		for task(); len(p.queue) > 0; task() {
			task, p.queue = p.queue[0], p.queue[1:]
		}
		p.busy--
	})
}

// runQuick executes a task that takes no time. It drops the task if the queue is full.
func (p *threadPool) runQuick(task func()) {
	switch {
	case p.busy < poolThreads:
		task()
	case len(p.queue) < poolQueue:
		p.queue = append(p.queue, task)
	}
}
