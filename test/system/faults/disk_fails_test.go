//go:build system || long

package faults

import (
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/test/system/harness"
)

// backWithin is how soon a server must take writes after its disk works again. Nothing restarts a server in these
// tests, so a write also proves that the process has not ended.
const backWithin = 15 * time.Second

// lastFor lets a fault that the servers have noticed go on. In the long form, a hanging disk then has lasted for 70 s
// in total, and other faults for a minute.
func lastFor(t *testing.T, fault diskFault, began time.Time) {
	long := time.Minute
	if fault.cause == api.CauseDiskHangs {
		long = 70 * time.Second
	}
	harness.Sleep(t, harness.ShortOrLong(4*time.Second, time.Until(began.Add(long))))
}

// TestAllDisksFail promises that all peers keep answering routes while all their disks are full or hang. They take
// writes soon after the disks work again, and have lost none.
func TestAllDisksFail(t *testing.T) { allDisksFail(t, 3) }

// TestDiskOfSingleServerFails promises the same as TestAllDisksFail for a server without other members.
func TestDiskOfSingleServerFails(t *testing.T) { allDisksFail(t, 1) }

func allDisksFail(t *testing.T, servers int) {
	t.Parallel()
	for _, fault := range []diskFault{fullDisk, hangingDisk} {
		t.Run(fault.name, func(t *testing.T) {
			harness.Parallel(t)
			s := startWithDisks(t, servers)
			checkRoutes, checkKept := harness.PollEach(t, s.brokers[0], s.Nodes...), keepWriting(t, s.Nodes...)
			harness.Sleep(t, time.Second)
			var repairs []func()
			for _, n := range s.Nodes {
				repairs = append(repairs, fault.begin(t, s, n))
			}
			began := time.Now()
			awaitCause(t, fault.cause, s.Nodes...) // a peer that has nothing to write only misses the leader
			awaitIsolated(t, s.Nodes...)
			lastFor(t, fault, began)
			for _, repair := range repairs {
				repair()
			}
			awaitWrites(t, time.Now(), backWithin, s.Nodes...)
			awaitBack(t, s.Nodes...)
			harness.Sleep(t, harness.ShortOrLong(time.Second, 2*brokerTimeout)) // the brokers must not expire now
			checkRoutes()
			checkKept(s.Nodes...)
		})
	}
}

// TestStartWithFullDisk promises that a single server which is killed while its disk is full starts again, and answers
// the routes that it has stored. It takes writes soon after there is room, and has lost none.
func TestStartWithFullDisk(t *testing.T) {
	harness.Parallel(t)
	s := startWithDisks(t, 1)
	n := s.Nodes[0]
	checkKept := keepWriting(t, n)
	harness.Sleep(t, time.Second)
	repair, began := fullDisk.begin(t, s, n), time.Now()
	awaitCause(t, fullDisk.cause, n)
	n.Kill()
	harness.Start(t, n)
	checkRoutes := harness.PollEach(t, s.brokers[0], n)
	awaitCause(t, fullDisk.cause, n)
	awaitIsolated(t, n)
	lastFor(t, fullDisk, began)
	repair()
	awaitWrites(t, time.Now(), backWithin, n)
	awaitBack(t, n)
	checkRoutes()
	checkKept(n)
}

// TestStartWithReadOnlyDisk promises that a single server starts with a read-only data directory of an earlier run, and
// answers the routes that it has stored. It takes writes soon after the directory is writable.
func TestStartWithReadOnlyDisk(t *testing.T) {
	harness.Parallel(t)
	s := startWithDisks(t, 1)
	n := s.Nodes[0]
	harness.Put(t, n.Client, "before", "kept")
	n.Kill()
	repair := harness.MountReadOnly(t, n.DataDir())
	harness.Start(t, n)
	checkRoutes := harness.PollEach(t, s.brokers[0], n)
	awaitCause(t, readOnlyDisk.cause, n)
	awaitIsolated(t, n)
	lastFor(t, readOnlyDisk, time.Now())
	if err := repair(); err != nil {
		t.Fatal(err)
	}
	awaitWrites(t, time.Now(), backWithin, n)
	awaitBack(t, n)
	checkRoutes()
	harness.CheckKept(t, n, "before")
}

// TestDiskOfLeaderFails promises that the other peers take writes within 20 s after the leader's disk has failed. The
// former leader keeps answering routes, and rejoins with equal tables when its disk works again.
func TestDiskOfLeaderFails(t *testing.T) {
	t.Parallel()
	for _, fault := range []diskFault{fullDisk, hangingDisk, readOnlyDisk, protectedDisk, failingDisk} {
		t.Run(fault.name, func(t *testing.T) {
			harness.Parallel(t)
			s := startWithDisks(t, 3)
			failed, others := harness.Leader(t, s.Cluster)
			checkRoutes, checkKept := harness.PollEach(t, s.brokers[0], s.Nodes...), keepWriting(t, s.Nodes...)
			harness.Sleep(t, time.Second)
			repair, began := fault.begin(t, s, failed), time.Now()
			awaitCause(t, fault.cause, failed)
			awaitWrites(t, began, 20*time.Second, others...)
			awaitIsolated(t, failed)
			lastFor(t, fault, began)
			repair()
			awaitWrites(t, time.Now(), backWithin, failed)
			awaitBack(t, failed)
			checkKept(s.Nodes...)
			if _, err := s.SameTables(t.Context()); err != nil {
				t.Error(err)
			}
			checkRoutes()
		})
	}
}
