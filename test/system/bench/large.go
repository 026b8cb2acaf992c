package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"namesrv/test/system/harness"
)

// largeCases are the operations that the two fleets of runCommands do not cover. Each returns a line of results.
var largeCases = []struct {
	name    string
	measure func(ctx context.Context, binary string, rounds int) (string, error)
}{
	{"large-explain", measureExplain},
	{"large-status", measureStatusAfterDeaths},
	{"large-import", measureImport},
	{"large-restore", measureRestore},
}

func runLarge(ctx context.Context, o options) error {
	var failed []error
	for _, c := range largeCases {
		if !strings.HasPrefix(c.name, o.only) {
			continue
		}
		for _, binary := range o.builds() {
			if line, err := c.measure(ctx, binary, o.rounds); err == nil {
				fmt.Printf("%s, %s: %s\n", c.name, binary, line)
			} else {
				failed = append(failed, fmt.Errorf("%s, %s: %w", c.name, binary, err))
			}
		}
	}
	return errors.Join(failed...)
}

// newUnsharedStage is like newStage, but no two brokers have a topic in common.
func newUnsharedStage(ctx context.Context, binary string, brokers, topics int) (*stage, error) {
	s, err := newStage(ctx, binary, fleet{})
	if err != nil {
		return nil, err
	}
	s.brokers, s.topics = brokers, topics
	s.tableOf = func(broker int) []byte {
		names := make([]string, topics)
		for i := range names {
			names[i] = fleetTopic(broker, i)
		}
		return s.encodePart(names)
	}
	return s, nil
}

func (s *stage) repeat(ctx context.Context, op operation, rounds int) (all costs, err error) {
	for s.round = range rounds {
		c, err := s.perform(ctx, op)
		if err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

// measureExplain measures "topic explain" with 1,000 and with 200,000 topics.
func measureExplain(ctx context.Context, binary string, rounds int) (string, error) {
	var millis []float64
	for _, topics := range []int{1000, 200_000} {
		s, err := newUnsharedStage(ctx, binary, fleetMedium.brokers, topics/fleetMedium.brokers)
		if err != nil {
			return "", err
		}
		all, err := s.repeat(ctx, command("topic explain", "A_TOPIC PEER"), rounds)
		if s.stop(); err != nil {
			return "", err
		}
		millis = append(millis, all.millis())
	}
	return fmt.Sprintf("%.1f ms at 1,000 topics, %.1f ms at 200,000: %.1f times",
		millis[0], millis[1], millis[1]/millis[0]), nil
}

// measureStatusAfterDeaths measures "status" after 50 of 100 brokers with 5,000 topics each have died.
func measureStatusAfterDeaths(ctx context.Context, binary string, rounds int) (string, error) {
	s, err := newUnsharedStage(ctx, binary, 100, 5000)
	if err != nil {
		return "", err
	}
	defer s.stop()
	if err := s.refresh(ctx); err != nil {
		return "", err
	}
	s.brokers /= 2
	for _, l := range s.links[s.brokers:] {
		l.disconnect()
	}
	if err := s.awaitBrokers(ctx); err != nil {
		return "", err
	}
	all, err := s.repeat(ctx, command("status", "PEER"), rounds)
	return fmt.Sprintf("%.0f ms", all.millis()), err
}

// awaitBrokers waits until the peer has as many brokers as the fleet.
func (s *stage) awaitBrokers(ctx context.Context) error {
	peer, err := s.peer.AdminClient()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, stageTimeout)
	defer cancel()
	return harness.Poll(ctx, func() error {
		status, err := peer.Status(ctx)
		if err == nil && status.Brokers != s.brokers {
			return fmt.Errorf("the peer has %d brokers instead of %d", status.Brokers, s.brokers)
		}
		return err
	})
}

// measureImport compares "kv import" with pipelined writes of the same keys, in an ordinary namespace and in that of
// ordered topics, whose keys the command checks first.
func measureImport(ctx context.Context, binary string, rounds int) (string, error) {
	s, err := newStage(ctx, binary, fleet{brokers: clusterSize, topics: 20_000})
	if err != nil {
		return "", err
	}
	defer s.stop()
	var lines []string
	for _, namespace := range []string{"plain", orderNamespace} {
		var imported, pipelined costs
		for round := range rounds {
			a, errA := s.perform(ctx, operation{run: func(ctx context.Context, s *stage) (cost, error) {
				return s.importKV(ctx, namespace, s.orders(2*round))
			}})
			b, errB := s.perform(ctx, operation{run: func(ctx context.Context, s *stage) (cost, error) {
				return s.pipelineKV(ctx, namespace, s.orders(2*round+1))
			}})
			if err := errors.Join(errA, errB); err != nil {
				return "", err
			}
			imported, pipelined = append(imported, a), append(pipelined, b)
		}
		lines = append(lines, fmt.Sprintf("%d keys in %s take %.0f ms, pipelined %.0f ms: %.1f times", len(s.orders(0)),
			namespace, imported.millis(), pipelined.millis(), imported.millis()/pipelined.millis()))
	}
	return strings.Join(lines, "; "), nil
}

// measureRestore restores fleet B once, with the peer and the command in one container of 1 GiB.
func measureRestore(ctx context.Context, binary string, _ int) (string, error) {
	group, err := newMemoryGroup(1<<30, binary)
	if err != nil {
		return "", err
	}
	defer group.remove()
	s, err := newStage(ctx, group.program, fleetB)
	if err != nil {
		return "", err
	}
	defer s.stop()
	if _, err := s.perform(ctx, command("snapshot save", "backup.save PEER")); err != nil {
		return "", err
	}
	if err := s.awaitBrokers(ctx); err != nil {
		return "", err
	}
	if err := group.resetPeak(); err != nil {
		return "", err
	}
	c, err := s.perform(ctx, command("snapshot restore", "backup.save PEER"))
	peak, peakErr := group.peak()
	if err := errors.Join(err, peakErr); err != nil {
		return "", fmt.Errorf("at %d MiB: %w", peak>>20, err)
	}
	return strconv.Itoa(peak>>20) + " MiB, and a CPU time of " + c.cpu.Round(time.Millisecond).String(), nil
}
