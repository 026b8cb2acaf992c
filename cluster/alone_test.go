package cluster

import (
	"bytes"
	"context"
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"

	"namesrv/cluster/disk"
	"namesrv/internal/awake"
	"namesrv/internal/membership"
)

// loseLeader simulates a leader that answers only after the given time. It returns how long a request waited for the
// leader, and how often the peer tried to reach it.
func loseLeader(t *testing.T, log hclog.Logger, away time.Duration) (took time.Duration, tries int64, err error) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	began := time.Now()
	var tried atomic.Int64
	clock := awake.NewClock()
	r := newAloneWatch(ctx, log, LAN.limits().alone, clock, func() error {
		tried.Add(1)
		if time.Since(began) < away {
			return ErrNoLeader
		}
		return nil
	})
	done := make(chan struct{})
	go clock.Run(ctx)
	go func() { defer close(done); r.run() }()
	if r.await(ctx, clock.Now(), ErrNoLeader); r.isAlone() {
		err = ErrNoLeader
	}
	took, tries = time.Since(began), tried.Load()
	time.Sleep(2 * away)
	cancel()
	<-done
	return took, tries, err
}

// TestLeaderThatIsReplacedAtOnceIsFoundAtOnce promises that requests wait only for milliseconds if a leader hands over
// its leadership. If there is no leader for longer, this peer must not send too many requests to find one.
func TestLeaderThatIsReplacedAtOnceIsFoundAtOnce(t *testing.T) {
	tests := []struct {
		name       string
		away       time.Duration
		within     time.Duration
		triesUpTo  int64
		wantFailed bool
		log        []string
	}{
		{"handed over", 20 * time.Millisecond, 40 * time.Millisecond, 3, false, nil},
		{"killed", 700 * time.Millisecond, 810 * time.Millisecond, 12, false, nil},
		{"no quorum", time.Hour, LAN.limits().alone + 2*longestSearchPause, 25, true, []string{
			`[WARN]  this peer is alone: its answers may be outdated, and it can store nothing: because="it reaches no leader" error="no leader"`,
			"[INFO]  this peer is no longer alone: after=1h0m0s",
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var text bytes.Buffer
				took, tries, err := loseLeader(t, hclog.New(&hclog.LoggerOptions{Output: &text}), tt.away)
				if took > tt.within || tries > tt.triesUpTo || errors.Is(err, ErrNoLeader) != tt.wantFailed {
					t.Errorf("%v after %v and %d tries; want within %v and %d tries", err, took, tries, tt.within, tt.triesUpTo)
				}
				if diff := cmp.Diff(tt.log, logLines(&text)); diff != "" {
					t.Errorf("log (-want +got):\n%s", diff)
				}
			})
		})
	}
}

func TestCauseOf(t *testing.T) {
	ofDisk := func(err error) error { return &disk.Failure{Dir: "/data", Err: err} }
	for err, want := range map[error]membership.Cause{
		context.DeadlineExceeded: membership.CauseNoLeader,
		errBehind:                membership.CauseBehind,
		ofDisk(errors.New("file resize error: " + syscall.ENOSPC.Error())): membership.CauseDiskFull, // as bbolt reports it
		ofDisk(syscall.EROFS): membership.CauseDiskReadOnly,
		ofDisk(disk.ErrHangs): membership.CauseDiskHangs,
		ofDisk(syscall.EIO):   membership.CauseDiskFails,
	} {
		if got := causeOf(err); got != want {
			t.Errorf("%v: %s, want %s", err, got, want)
		}
	}
}
