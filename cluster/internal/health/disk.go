package health

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"namesrv/cluster/disk"
	"namesrv/internal/util/wait"
)

// After a write that took at least doubtfulWrite, an idle member writes again every SampleInterval. Otherwise, it would
// neither confirm that its disk is slow, nor notice that the disk has recovered.
const (
	doubtfulWrite  = 100 * time.Millisecond
	SampleInterval = 3 * time.Second
)

// Disk tracks the failures and the speed of writes to the Raft log.
//
// A member whose disk fails is suspended. Its Raft instance waits for the failed write and has no connections, so the
// others treat it like a member that is down. When the write succeeds, Raft continues as after a long pause. A suspended
// member still responds to application messages.
type Disk struct {
	monitor      *Monitor
	setSuspended func(bool)

	failure atomic.Pointer[disk.WriteFailure] // nil unless this member is suspended
	working atomic.Pointer[healthyPeriod]
	changed chan struct{}

	mu        sync.Mutex       // guards the fields below
	took      [3]time.Duration // newest first; a vote needs three writes, so one election replaces all
	lastWrite time.Time
}

// healthyPeriod is a time in which the disk works.
type healthyPeriod struct {
	ctx context.Context
	end context.CancelFunc
}

// NewDisk returns a Disk that reports failures to a Monitor. setSuspended disconnects Raft, or connects it again.
func NewDisk(monitor *Monitor, setSuspended func(bool)) *Disk {
	d := &Disk{monitor: monitor, setSuspended: setSuspended, changed: make(chan struct{}, 1)}
	d.beginPeriod()
	return d
}

func (d *Disk) beginPeriod() {
	ctx, end := context.WithCancel(d.monitor.ctx)
	d.working.Store(&healthyPeriod{ctx, end})
}

// Suspend takes this member out of Raft. It is called again whenever another attempt to write fails.
func (d *Disk) Suspend(failure *disk.WriteFailure) {
	earlier := d.failure.Swap(failure)
	d.monitor.Failed(d.monitor.cfg.Clock.Now(), failure)
	if earlier == nil {
		d.monitor.cfg.Log.Error("left Raft until the disk works again", "error", failure)
		d.setSuspended(true)
		d.working.Load().end()
		d.announce()
	}
}

// Resume ends the suspension.
func (d *Disk) Resume() {
	d.monitor.cfg.Log.Info("the disk works again: back in Raft")
	d.beginPeriod()
	d.failure.Store(nil)
	d.setSuspended(false)
	d.announce()
}

func (d *Disk) announce() {
	select {
	case d.changed <- struct{}{}:
	default:
	}
}

// Changed tells one receiver that a suspension has begun or ended.
func (d *Disk) Changed() <-chan struct{} { return d.changed }

// Failure returns why this member is suspended, or nil.
func (d *Disk) Failure() *disk.WriteFailure { return d.failure.Load() }

// IsSuspended reports whether this member is out of Raft because of its disk.
func (d *Disk) IsSuspended() bool { return d.Failure() != nil }

// Working returns a context that ends when the disk fails or the node stops.
func (d *Disk) Working() context.Context { return d.working.Load().ctx }

// RecordWrite must be called after each write to the Raft log file.
func (d *Disk) RecordWrite(took time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	copy(d.took[1:], d.took[:])
	d.took[0], d.lastWrite = took, time.Now()
}

// WriteTimes describes the last writes to the Raft log file.
type WriteTimes struct {
	Usual  time.Duration // the fastest of the last three, so one large entry or one pause does not change it
	Newest time.Duration
	Age    time.Duration // since the end of the newest
}

// WriteTimes returns how long the last writes took.
func (d *Disk) WriteTimes() WriteTimes {
	d.mu.Lock()
	defer d.mu.Unlock()
	return WriteTimes{Usual: slices.Min(d.took[:]), Newest: d.took[0], Age: time.Since(d.lastWrite)}
}

// SampleWriteTimes keeps the write times up to date while nothing else is written. It returns when the node stops.
func (d *Disk) SampleWriteTimes(write func()) {
	for wait.Tick(d.monitor.ctx, SampleInterval/6) {
		times := d.WriteTimes()
		if isDue := times.Newest >= doubtfulWrite && times.Age >= SampleInterval; isDue && !d.IsSuspended() {
			write()
		}
	}
}
