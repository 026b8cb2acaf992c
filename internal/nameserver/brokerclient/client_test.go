package brokerclient

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

var broker = Broker{Name: "a", Addr: "host:1"}

func TestClassify(t *testing.T) {
	const oldACL = "org.apache.rocketmq.acl.common.AclException: No accessKey is configured"
	body := func(text string) *protocol.Command { return &protocol.Command{Body: []byte(text)} }
	for name, tc := range map[string]struct {
		request  protocol.Code
		response *protocol.Command
		err      error
		want     Outcome
		isDenied bool
	}{
		"own configuration":   {request: protocol.GetBrokerConfig, response: body("x=1\r\nbrokerName=a\r\n"), want: Responded},
		"no name":             {request: protocol.GetBrokerConfig, response: body("x=1\n"), want: Responded},
		"other configuration": {request: protocol.GetBrokerConfig, response: body("brokerName=ab\n"), want: OtherBroker},
		"other epochs":        {request: protocol.GetBrokerEpochCache, response: body(`{"brokerName":"b"}`), want: OtherBroker},
		"ACL 2.0":             {response: protocol.NewResponse(protocol.NoPermission, ""), want: Rejected, isDenied: true},
		"ACL 1.0":             {response: protocol.NewResponse(protocol.SystemError, oldACL), want: Rejected, isDenied: true},
		"busy broker":         {response: protocol.NewResponse(protocol.SystemBusy, ""), want: Rejected},
		"timeout":             {err: context.DeadlineExceeded, want: NoResponse},
		"canceled":            {err: context.Canceled, want: Canceled},
		"busy peer":           {err: remoting.ErrClientBusy, want: NotSent},
	} {
		r := Classify(broker, tc.request, tc.response, tc.err)
		if r.Outcome != tc.want || errors.Is(r.Err(), ErrDenied) != tc.isDenied || (r.Err() == nil) != (tc.want == Responded) {
			t.Errorf("%s: outcome %d with the error %v, want %d", name, r.Outcome, r.Err(), tc.want)
		}
	}
}

// slowBroker answers after its latency.
type slowBroker time.Duration

func (b slowBroker) InvokeSync(ctx context.Context, _ string, _ *protocol.Command) (*protocol.Command, error) {
	select {
	case <-time.After(time.Duration(b)):
		return new(protocol.Command), nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func TestTimeoutFollowsTheLatency(t *testing.T) {
	const ms, nearby = time.Millisecond, 400 * time.Millisecond
	for name, tc := range map[string]struct{ latency, roundTrip, before, after time.Duration }{
		"nearby":      {latency: ms, before: nearby, after: nearby},
		"slow":        {latency: 600 * ms, before: nearby, after: 1200 * ms},
		"very slow":   {latency: 2000 * ms, before: nearby, after: 2500 * ms},
		"unreachable": {latency: time.Hour, before: nearby, after: nearby},
		"WAN profile": {latency: ms, roundTrip: time.Second, before: 1600 * ms, after: nearby},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := New(Config{Pooled: slowBroker(tc.latency), RoundTrip: tc.roundTrip})
			before := c.Timeout(broker, nearby)
			c.Measure(t.Context(), broker)
			after := c.Timeout(broker, nearby)
			c.Forget(broker)
			if forgotten := c.Timeout(broker, nearby); before != tc.before || after != tc.after || forgotten != tc.before {
				t.Errorf("%s: timeouts %v, %v and %v, want %v, %v and %[5]v", name, before, after, forgotten, tc.before, tc.after)
			}
		})
	}
}

// pausedBroker is slow only once.
type pausedBroker struct{ pause slowBroker }

func (b *pausedBroker) InvokeSync(ctx context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error) {
	defer func() { b.pause = 0 }()
	return b.pause.InvokeSync(ctx, addr, cmd)
}

func TestOnePauseLengthensNoTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const nearby = 300 * time.Millisecond
		c := New(Config{Pooled: &pausedBroker{slowBroker(1300 * time.Millisecond)}})
		if c.Measure(t.Context(), broker); c.Timeout(broker, nearby) != nearby {
			t.Errorf("timeout %v, want %v", c.Timeout(broker, nearby), nearby)
		}
	})
}

func TestProbeLiveness(t *testing.T) {
	for want, tc := range map[Liveness]struct{ latency, deadline time.Duration }{
		Alive:   {latency: time.Millisecond, deadline: time.Minute},
		Absent:  {latency: time.Hour, deadline: time.Minute},
		Unknown: {latency: time.Hour, deadline: time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), tc.deadline)
			defer cancel()
			if got := New(Config{Pooled: slowBroker(tc.latency)}).Probe(ctx, broker, time.Second).Liveness(); got != want {
				t.Errorf("%+v: got %d, want %d", tc, got, want)
			}
		})
	}
}
