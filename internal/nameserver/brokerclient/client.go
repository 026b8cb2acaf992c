package brokerclient

import (
	"cmp"
	"context"
	"sync"
	"time"

	"namesrv/remoting/protocol"
)

// lanRoundTrip is the longest round trip of the LAN profile, for which callers state their timeouts.
const lanRoundTrip = 250 * time.Millisecond

// lowLatency lengthens no timeout.
const lowLatency = 150 * time.Millisecond

// Transport sends a request and waits for the response. remoting.Client implements it.
type Transport interface {
	InvokeSync(ctx context.Context, addr string, cmd *protocol.Command) (*protocol.Command, error)
}

// Broker identifies the receiver of a request.
type Broker struct {
	Name string // of its group; "" accepts a response from any broker
	Addr string
}

// Config configures a Client.
type Config struct {
	Pooled    Transport     // reuses connections
	Fresh     Transport     // opens a new connection for each request; nil means Pooled
	RoundTrip time.Duration // longest round trip of the Raft profile; 0 means that of the LAN profile
}

// Client sends requests to brokers. Its methods may be called concurrently.
type Client struct {
	cfg Config

	mu        sync.Mutex // guards the field below
	latencies map[Broker]time.Duration
}

// New returns a Client that has measured no broker yet.
func New(cfg Config) *Client {
	cfg.Fresh, cfg.RoundTrip = cmp.Or(cfg.Fresh, cfg.Pooled), cmp.Or(cfg.RoundTrip, lanRoundTrip)
	return &Client{cfg: cfg, latencies: make(map[Broker]time.Duration)}
}

// Send sends a request. It waits until ctx ends or the transport times out.
func (c *Client) Send(ctx context.Context, b Broker, request *protocol.Command) Result {
	return send(ctx, c.cfg.Pooled, b, request)
}

func send(ctx context.Context, t Transport, b Broker, request *protocol.Command) Result {
	response, err := t.InvokeSync(ctx, b.Addr, request)
	return Classify(b, request.Code, response, err)
}

// Query sends a request without fields, and waits for the time that [Client.Timeout] gives.
func (c *Client) Query(ctx context.Context, b Broker, code protocol.Code, timeout time.Duration) Result {
	return c.query(ctx, c.cfg.Pooled, b, code, c.Timeout(b, timeout))
}

// Probe is like Query, but uses a new connection: an old one can stay silent because a proxy has dropped it. It
// requests the configuration, which identifies the broker in every release.
//
// It ends before the deadline of ctx, which comes from a leader whose Raft profile may be faster than this peer's. If
// that leaves less than half of the given timeout, silence proves nothing and the probe is Canceled.
func (c *Client) Probe(ctx context.Context, b Broker, timeout time.Duration) Result {
	available := FitDeadline(ctx, c.Timeout(b, timeout))
	r := c.query(ctx, c.cfg.Fresh, b, protocol.GetBrokerConfig, max(available, timeout/2))
	if r.Outcome == NoResponse && ctx.Err() != nil {
		r.Outcome = Canceled
	}
	return r
}

// FitDeadline shortens a timeout so that a tenth of the time until the deadline of ctx remains to report the result.
func FitDeadline(ctx context.Context, timeout time.Duration) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(timeout, time.Until(deadline)/10*9)
	}
	return timeout
}

func (c *Client) query(ctx context.Context, t Transport, b Broker, code protocol.Code, timeout time.Duration) Result {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return send(ctx, t, b, &protocol.Command{Code: code, Version: protocol.Version})
}

// Measure probes a broker with the longest timeout, and remembers its latency until [Client.Forget]. It confirms a high
// latency with a second probe, so that one pause of the JVM does not slow down a later failover.
func (c *Client) Measure(ctx context.Context, b Broker) Result {
	r, latency := c.timedProbe(ctx, b)
	if r.Liveness() != Alive {
		return r
	}
	if latency > lowLatency {
		if again, second := c.timedProbe(ctx, b); again.Liveness() == Alive {
			latency = min(latency, second)
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.latencies[b] = latency
	return r
}

func (c *Client) timedProbe(ctx context.Context, b Broker) (Result, time.Duration) {
	began := time.Now()
	r := c.Probe(ctx, b, c.MaxTimeout())
	return r, time.Since(began)
}

// HasVanished reports whether a broker that [Client.Measure] has reached before fails a probe.
func (c *Client) HasVanished(ctx context.Context, b Broker, timeout time.Duration) bool {
	c.mu.Lock()
	_, wasReached := c.latencies[b]
	c.mu.Unlock()
	return wasReached && c.Probe(ctx, b, timeout).Liveness() == Absent
}

// Forget drops what Measure has learned about a broker.
func (c *Client) Forget(b Broker) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.latencies, b)
}

// Timeout adapts the timeout for a nearby broker to the given one. It allows twice the measured latency, which includes
// DNS, TCP and TLS. Without a measurement, it scales with the Raft profile.
func (c *Client) Timeout(b Broker, nearby time.Duration) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	latency, isMeasured := c.latencies[b]
	if !isMeasured {
		return min(nearby*(c.cfg.RoundTrip/lanRoundTrip), c.MaxTimeout())
	}
	return min(max(nearby, 2*latency), c.MaxTimeout())
}

// MaxTimeout is the longest result of [Client.Timeout]: a second for the broker, and six round trips for DNS, TCP, TLS,
// the request and a response of several packets. It is 2.5 s with the LAN profile.
func (c *Client) MaxTimeout() time.Duration { return time.Second + 6*c.cfg.RoundTrip }

// RoundTrip returns the longest round trip of the Raft profile.
func (c *Client) RoundTrip() time.Duration { return c.cfg.RoundTrip }
