package main

import (
	"cmp"
	"context"
	"fmt"
	"syscall"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	readersPerPeer = 4
	readPause      = time.Millisecond
	readOnlyTime   = 1500 * time.Millisecond // before the signal, so that every peer holds a lease
	recoveredTime  = time.Second             // of writes after the peer has exited and a write has succeeded
	rewritePause   = time.Millisecond        // after a failed write
)

// outage is a way in which a cluster loses a peer.
type outage struct {
	ofLeader bool
	signal   syscall.Signal
}

// measurePause signals a peer while all peers serve route queries, and measures the longest write pause on a surviving
// follower. Writes begin only with the signal, because they would keep the peers from holding leases.
func (o outage) measurePause(ctx context.Context, f fleet, tables []table, s site, add addFunc) error {
	ctx, cancel := context.WithTimeout(ctx, failoverLimit)
	p := &play{fleet: f, tables: tables}
	defer func() { cancel(); p.running.Wait() }()
	if _, err := p.start(ctx, s, 0); err != nil { // the brokers register once, and stay connected
		return err
	}
	victim, followers, err := harness.FindLeader(ctx, s.peers)
	if err != nil {
		return err
	}
	if !o.ofLeader {
		victim = followers[1]
	}
	for i := range f.clients {
		p.running.Go(func() { p.keepReading(ctx, p.newClient(i, s.addrs[i%len(s.addrs)])) })
	}
	sleepUntil(ctx, time.Now().Add(readOnlyTime))
	add("queries per second before the signal", float64(len(p.queries.timesSoFar()))/readOnlyTime.Seconds())
	if err := victim.Process().Signal(o.signal); err != nil {
		return err
	}
	writer := &link{from: hostOf(probeNet, 0), to: followers[0].Client, timeout: queryTimeout}
	if o.signal == process.SIGSTOP { // like a dead host, it neither exits nor closes its connections
		defer victim.Kill()
		silent := make(chan struct{})
		close(silent)
		return timeWrites(ctx, writer, silent, add)
	}
	return timeWrites(ctx, writer, victim.Process().Done(), add)
}

func (p *play) keepReading(ctx context.Context, c *client) {
	for pause := readPause; sleepUntil(ctx, time.Now().Add(pause)); {
		p.query(ctx, c, c.topics[:1])
		if pause = readPause; c.nc == nil {
			pause = retryPause
		}
	}
}

// timeWrites changes a route continuously, and adds the longest time without an acknowledgement.
func timeWrites(ctx context.Context, l *link, exited <-chan struct{}, add addFunc) error {
	var longest time.Duration
	var end time.Time
	done, failed := 0, 0
	for last := time.Now(); end.IsZero() || last.Before(end); {
		code := []int{rocketmq.CodeWipeWrite, rocketmq.CodeAddWrite}[done%2]
		if _, err := l.call(ctx, code, fmt.Appendf(nil, `{"brokerName":%q}`, brokerName(0))); err != nil {
			if failed++; !sleepUntil(ctx, time.Now().Add(rewritePause)) {
				return fmt.Errorf("the peer did not exit, or writes did not resume: %w", err)
			}
			continue
		}
		longest, last, done = max(longest, time.Since(last)), time.Now(), done+1
		select {
		case <-exited:
			end = cmp.Or(end, last.Add(recoveredTime))
		default:
		}
	}
	add("longest write pause (ms)", longest.Seconds()*1000)
	add("acknowledged writes", float64(done))
	add("failed writes", float64(failed))
	return nil
}
