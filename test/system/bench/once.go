package main

import (
	"context"
	"fmt"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// settle is the pause between the last registration and reading the memory usage of a server.
const settle = 5 * time.Second

// measureStart measures how long a server with an empty data directory takes from its start to its first response.
func measureStart(ctx context.Context, o options, dir string, r *results) error {
	if !o.isSelected(rowStart) {
		return nil
	}
	for range o.rounds {
		for _, name := range []string{stock, ours} {
			begin := time.Now()
			s, err := start(ctx, o, dir, name)
			if err != nil {
				return err
			}
			err = rocketmq.ErrorOf(rocketmq.Query(ctx, s.addrs[0], rocketmq.ClusterInfo()))
			took := time.Since(begin)
			s.stop()
			if err != nil {
				return fmt.Errorf("first request to %s: %w", name, err)
			}
			r.add(rowStart, name, float64(took.Microseconds())/1000)
		}
	}
	return nil
}

// measureMemory measures the memory of each server with many brokers and topics. For a cluster, the figure is that of
// the peer with the largest memory.
func measureMemory(ctx context.Context, o options, dir string, r *results) error {
	if !o.isSelected(rowFill, rowEmpty, rowMemory) {
		return nil
	}
	brokers := newBrokers(o.large)
	for i := range o.rounds * len(o.systems()) {
		name := o.systems()[i%len(o.systems())]
		if name == echo {
			continue
		}
		progress("memory of %s with %d brokers × %d topics", name, o.large.brokers, o.large.topics)
		s, err := start(ctx, o, dir, name)
		if err != nil {
			return err
		}
		err = memoryOf(ctx, s, brokers, r)
		s.stop()
		if err != nil {
			return err
		}
	}
	return nil
}

func memoryOf(ctx context.Context, s *system, brokers []broker, r *results) error {
	name := s.names[0]
	empty, err := s.residentMemory()
	if err != nil {
		return err
	}
	begin := time.Now()
	release, err := registerAll(ctx, s, brokers)
	if err != nil {
		return err
	}
	defer release()
	r.add(rowFill, name, time.Since(begin).Seconds())
	select {
	case <-time.After(settle):
	case <-ctx.Done():
		return ctx.Err()
	}
	full, err := s.residentMemory()
	if err != nil {
		return err
	}
	r.add(rowEmpty, name, float64(empty)/(1<<20))
	r.add(rowMemory, name, float64(full)/(1<<20))
	return nil
}
