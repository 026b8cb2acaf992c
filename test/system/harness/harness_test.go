//go:build system || long

package harness

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os/exec"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// startServer starts a simulated name server, which answers requests with the given function. If the function returns
// nil, the server sends no response.
func startServer(t *testing.T, response func(*rocketmq.Frame) *rocketmq.Frame) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			nc, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer nc.Close()
				for {
					f, err := rocketmq.ReadFrame(nc)
					if err != nil {
						return
					}
					if a := response(f); a != nil {
						a.Opaque, a.Flag = f.Opaque, 1
						_, _ = nc.Write(a.Encode())
					}
				}
			}()
		}
	}()
	return l.Addr().String()
}

// TestWatchFindsWrongResponses promises that [Watch] counts correct, wrong, refused and missing answers separately. If
// it missed wrong responses, the tests that use it would pass with a broken server.
func TestWatchFindsWrongResponses(t *testing.T) {
	brokers := Registrations("w", 2, time.Second)
	full := []byte(`{"0":"` + brokers[0].Addr + `","1":"` + brokers[1].Addr + `"}`)
	tests := []struct {
		name     string
		response *rocketmq.Frame
		found    func(Seen) int
	}{
		{"both brokers", &rocketmq.Frame{Body: full}, func(s Seen) int { return s.Good }},
		{"one broker", &rocketmq.Frame{Body: bytes.Replace(full, []byte(brokers[1].Addr), []byte("10.0.0.1:1"), 1)}, func(s Seen) int { return s.Missed }},
		{"no such topic", &rocketmq.Frame{Code: rocketmq.TopicNotExist}, func(s Seen) int { return s.Missed }},
		{"refused", &rocketmq.Frame{Code: rocketmq.SystemError}, func(s Seen) int { return s.Refused }},
		{"no answer", nil, func(s Seen) int { return s.Unresponsive }},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			addr := startServer(t, func(*rocketmq.Frame) *rocketmq.Frame {
				if tt.response == nil {
					return nil
				}
				copied := *tt.response
				return &copied
			})
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			w := NewWatch(ctx, brokers, time.Millisecond, addr)
			err := Poll(ctx, func() error {
				if tt.found(w.Seen()) == 0 {
					return errors.New("not counted yet")
				}
				return nil
			})
			if err != nil {
				t.Error(err)
			}
			cancel()
			seen := w.Wait()
			if tt.name == "both brokers" && (seen.Missed > 0 || seen.Refused > 0) || len(seen.Misses) != min(seen.Missed, keptMisses) {
				t.Errorf("%v %q", seen, seen.Misses)
			}
		})
	}
}

// TestFleetRegistersAgain promises that the simulated brokers of a [Fleet] keep repeating their registrations.
func TestFleetRegistersAgain(t *testing.T) {
	registered := make(chan struct{}, 1000)
	addr := startServer(t, func(f *rocketmq.Frame) *rocketmq.Frame {
		registered <- struct{}{}
		return &rocketmq.Frame{}
	})
	f := NewFleet(t.Context(), Registrations("f", 2, time.Second), 5*time.Millisecond, addr)
	defer f.Stop()
	for range 10 {
		select {
		case <-registered:
		case <-time.After(10 * time.Second):
			t.Fatal("no registration within 10 s")
		}
	}
	if f.Renewed() == 0 {
		t.Error("no registration counts as successful")
	}
}

// TestReplicaGroupFindsWrongElections promises that a [ReplicaGroup] reports a problem if a controller elects a broker
// that was not in sync, if one epoch has two masters, or if the epoch decreases.
func TestReplicaGroupFindsWrongElections(t *testing.T) {
	before := rocketmq.Elected{Master: 1, Epoch: 5, SyncEpoch: 8}
	for _, tt := range []struct {
		name  string
		now   rocketmq.Elected
		wrong bool
	}{
		{"no change", before, false},
		{"a broker in sync", rocketmq.Elected{Master: 2, Epoch: 6, SyncEpoch: 9}, false},
		{"a broker out of sync", rocketmq.Elected{Master: 3, Epoch: 6, SyncEpoch: 9}, true},
		{"two masters in one epoch", rocketmq.Elected{Master: 2, Epoch: 5, SyncEpoch: 8}, true},
		{"an older epoch", rocketmq.Elected{Master: 1, Epoch: 4, SyncEpoch: 8}, true},
	} {
		g := &ReplicaGroup{elected: before, complete: []int{1, 2}}
		g.compare(tt.now)
		if problems := g.Problems(); (len(problems) > 0) != tt.wrong {
			t.Errorf("%s: problems %q", tt.name, problems)
		}
	}
}

// TestStepClock promises that [StepClock] changes the wall clock of a Go program, and not its monotonic clock.
func TestStepClock(t *testing.T) {
	dir := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-o", dir+"/clock", "./testdata/clock")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	p, err := process.Start(process.Config{Path: dir + "/clock"})
	if err != nil {
		t.Fatal(err)
	}
	defer p.Kill()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if _, err := p.WaitLine(ctx, "wall +0h, elapsed right"); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		by   time.Duration
		want string
	}{{time.Hour, "wall +1h, elapsed right"}, {-2 * time.Hour, "wall -2h, elapsed right"}} {
		err := StepClock(p.Pid(), step.by)
		NeedFault(t, err)
		if _, err := p.WaitLine(ctx, step.want); err != nil {
			t.Errorf("after a step of %v: %v\n%s", step.by, err, strings.TrimSpace(p.Stdout()))
		}
	}
}
