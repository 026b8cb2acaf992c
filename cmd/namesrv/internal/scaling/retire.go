package scaling

import (
	"context"
	"fmt"
	"slices"
	"time"

	"namesrv/internal/provision"
)

const (
	// quietPeriod separates the two passes that must find nothing. It covers messages that are between two stores, and
	// clients behind a proxy, whose routes can be a minute old.
	quietPeriod = time.Minute
	passPause   = 10 * time.Second
)

// RetireOptions describes a broker that is to be retired.
type RetireOptions struct {
	Broker  string
	Abandon []string // values of [Leftover.Name]
	Wait    bool     // whether to wait for the leftovers that can go away by themselves
}

// Retirement is the result of the last pass over a broker.
type Retirement struct {
	Broker    string     `json:"broker"`
	IsDrained bool       `json:"drained"`
	IsSafe    bool       `json:"safe_to_stop"`
	IsWritten bool       `json:"still_written"` // the broker has stored a message, or restarted, since the previous pass
	Left      []Leftover `json:"left"`
	Abandoned []Leftover `json:"abandoned"`

	master        string
	before, after logPosition
}

// logPosition changes when a broker stores a message or restarts.
type logPosition struct{ boot, end string }

func positionOf(status map[string]string) logPosition {
	return logPosition{boot: status["bootTimestamp"], end: status["commitLogMaxOffset"]}
}

// Inspect makes one pass over a broker, which never proves it safe to stop. It changes nothing, and returns an error if
// the broker cannot be retired or checked.
func (c *Config) Inspect(ctx context.Context, options RetireOptions) (Retirement, error) {
	s, listed, err := c.startSurvey(ctx, options.Broker)
	if err != nil {
		return Retirement{}, err
	}
	found, err := s.run(ctx)
	if err != nil {
		return Retirement{}, err
	}
	status, err := s.broker.Status(ctx)
	if err != nil {
		return Retirement{}, err
	}
	r := Retirement{
		Broker: options.Broker, IsDrained: listed.Drained,
		master: listed.Address, before: positionOf(s.status), after: positionOf(status),
	}
	if r.after.end == "" {
		return Retirement{}, fmt.Errorf("%s does not report commitLogMaxOffset", s.broker)
	}
	r.IsWritten = r.before != r.after
	for _, l := range found {
		if l.Name != "" && slices.Contains(options.Abandon, l.Name) {
			r.Abandoned = append(r.Abandoned, l)
		} else {
			r.Left = append(r.Left, l)
		}
	}
	return r, nil
}

// Watch repeats the pass over a drained broker, whose last result is given, until it is safe to stop or there is no
// point in waiting. It calls awaitClients once, which must return when no client has a route from before the drain.
func (c *Config) Watch(ctx context.Context, o RetireOptions, last Retirement, awaitClients func() error) (Retirement, error) {
	hasAwaitedClients, shown := false, ""
	for {
		isClean := len(last.Left) == 0 && !last.IsWritten
		if !isClean && !(o.Wait && last.canImprove()) {
			return last, nil
		}
		began, pause := time.Now(), passPause
		if isClean {
			pause = quietPeriod
		}
		if summary := last.summary(); summary != shown {
			c.Logf("%s", summary)
			shown = summary
		}
		if isClean && !hasAwaitedClients {
			if err := awaitClients(); err != nil {
				return Retirement{}, err
			}
			hasAwaitedClients = true
		}
		if err := sleep(ctx, pause-time.Since(began)); err != nil {
			return Retirement{}, err
		}
		next, err := c.inspectAgain(ctx, o, last)
		if err != nil {
			return Retirement{}, err
		}
		if next.IsSafe = isClean && len(next.Left) == 0 && !next.IsWritten; next.IsSafe {
			return next, nil
		}
		last = next
	}
}

func (c *Config) inspectAgain(ctx context.Context, options RetireOptions, last Retirement) (Retirement, error) {
	next, err := c.Inspect(ctx, options)
	switch {
	case err != nil:
		return next, err
	case !next.IsDrained:
		return next, fmt.Errorf("somebody has ended the drain of %s; see: namesrv events", next.Broker)
	case next.master != last.master:
		return next, fmt.Errorf("the master of %s has moved to %s; see: namesrv events", next.Broker, next.master)
	}
	next.IsWritten = next.after != last.after
	return next, nil
}

// canImprove reports whether waiting can change the result.
func (r Retirement) canImprove() bool {
	return r.IsWritten || slices.ContainsFunc(r.Left, func(l Leftover) bool { return !l.Kind.needsDecision() })
}

func (r Retirement) summary() string {
	var parts []string
	for _, l := range r.Left {
		parts = append(parts, fmt.Sprintf("%s: %d", l.Text, l.Count))
	}
	switch {
	case len(parts) > 0:
		return "waiting for " + provision.ListNames(parts)
	case r.IsWritten:
		return "waiting until nothing is written to " + r.Broker
	}
	return "nothing is left; checking again in a minute, once all clients have refreshed their routes"
}
