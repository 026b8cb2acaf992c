package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// diagnosisRow is a request that judges all topics. prepare runs before it, and is not measured.
type diagnosisRow struct {
	name    string
	prepare []operation
	path    string
}

var (
	checkNow       = page("/v1/findings") // so that no periodic check is due during the measurement
	unrelatedWrite = operation{run: func(ctx context.Context, s *stage) (cost, error) {
		return s.runCommand(ctx, fmt.Sprintf("kv put bench key %d PEER", time.Now().UnixNano()))
	}}

	unchanged  = []operation{checkNow, page("/v1/verdict"), checkNow}
	afterWrite = []operation{checkNow, page("/v1/verdict"), checkNow, unrelatedWrite}
)

var diagnosisRows = []diagnosisRow{
	{"`status`", unchanged, "/v1/verdict"},
	{"`status` after an unrelated write", afterWrite, "/v1/verdict"},
	{"The overview, first after a change", unchanged, "/"}, // the last row of the previous round is that change
	{"The overview after an unrelated write", afterWrite, "/"},
	{"The list of topics", unchanged, "/topics"},
	{"The list of brokers", unchanged, "/brokers"},
	{"A broker's page", unchanged, "/brokers/A_BROKER"},
	{"Preview of a drain", unchanged, "/v1/key-moves?action=drain&name=SPARE_BROKER"},
	{"Preview of an eviction", unchanged, "/v1/key-moves?action=evict&name=SPARE_ADDRESS"},
	{"The periodic check after an unrelated write", afterWrite, "/v1/findings"},
	{"The periodic check after a wipe", []operation{checkNow, toggleWipe}, "/v1/findings"},
}

// toggleWipe removes the write permission of a broker in even rounds, and restores it in odd ones.
var toggleWipe = operation{run: func(ctx context.Context, s *stage) (cost, error) {
	code := [...]int{rocketmq.CodeWipeWrite, rocketmq.CodeAddWrite}[s.round%2]
	return request(code, "", `{"brokerName":"`+brokerName(1)+`"}`).run(ctx, s)
}}

// runDiagnosis prints the peer's CPU time for the requests that judge all topics. The builds take turns.
func runDiagnosis(ctx context.Context, o options) error {
	var r results
	dense := o.sized(fleetDense)
	err := o.compareBuilds(ctx, &r, diagnosisRows, dense, func(s *stage) error { return s.orderATenth(ctx) })
	compared := o
	for _, empty := range []int{20, 40} {
		name := fmt.Sprintf("`status` after %d masters have returned empty", empty)
		row := diagnosisRow{name, []operation{checkNow, toggleWipe}, "/v1/verdict"} // after the wipe, no result is kept
		equal := fleet{brokers: empty + empty/10, topics: dense.topics, percent: 100}
		returnEmpty := func(s *stage) error { return s.returnEmpty(ctx, empty) }
		err = errors.Join(err, compared.compareBuilds(ctx, &r, []diagnosisRow{row}, equal, returnEmpty))
		compared.other = "" // older builds would need minutes for the larger fleet
	}
	fmt.Printf("| CPU ms | %s |\n", strings.Join(o.builds(), " | "))
	for _, row := range r.order {
		fmt.Printf("| %s |", row)
		for _, binary := range o.builds() {
			fmt.Printf(" %s |", withRange(r.values[row][binary]))
		}
		fmt.Println()
	}
	return err
}

// compareBuilds starts a peer of each build for a fleet, and measures some rows.
func (o options) compareBuilds(ctx context.Context, r *results, rows []diagnosisRow, f fleet, setUp func(*stage) error) error {
	var stages []*stage
	for _, binary := range o.builds() {
		s, err := newStage(ctx, binary, f)
		if err != nil {
			return err
		}
		defer s.stop()
		if err := cmp.Or(s.refresh(ctx), setUp(s)); err != nil {
			return err
		}
		stages = append(stages, s)
	}
	for round := range o.rounds {
		progress("%s, round %d of %d", f, round+1, o.rounds)
		for _, row := range rows {
			for i, s := range stages {
				s.round = round
				used, err := s.measureRow(ctx, row)
				if err != nil {
					return fmt.Errorf("%s: %s: %w", s.binary, row.name, err)
				}
				r.add(row.name, o.builds()[i], used.Seconds()*1000)
			}
		}
	}
	return nil
}

func (s *stage) measureRow(ctx context.Context, row diagnosisRow) (time.Duration, error) {
	pid := s.peer.Process().Pid()
	_, err := settledCPUTime(ctx, pid, func() error {
		for _, op := range row.prepare {
			if _, err := s.perform(ctx, op); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	return settledCPUTime(ctx, pid, func() error { return s.get(ctx, row.path) })
}

// orderATenth gives a tenth of the topics an order configuration that lists all their queues.
func (s *stage) orderATenth(ctx context.Context) error {
	orders := make(map[string]string)
	for topic := 0; topic < s.topics; topic += 10 {
		var entries []string
		for broker := range s.brokers {
			if queues := s.queuesOn(broker, topic); queues > 0 {
				entries = append(entries, fmt.Sprintf("%s:%d", brokerName(broker), queues))
			}
		}
		orders[fleetTopic(0, topic)] = strings.Join(entries, ";")
	}
	_, err := s.pipelineKV(ctx, orderNamespace, orders)
	if err == nil {
		_, err = s.runCommand(ctx, "config set orderMessageEnable=true --yes PEER")
	}
	return err
}

// returnEmpty restarts the first masters without their topics, before the peer has removed them.
func (s *stage) returnEmpty(ctx context.Context, masters int) error {
	whole, empty := s.tableOf, s.encodePart([]string{rocketmq.BuiltInTopic, "SELF_TEST_TOPIC"})
	s.counter = 0 // a broker that has lost its files counts from the start
	s.tableOf = func(broker int) []byte {
		if broker < masters {
			return empty
		}
		return whole(broker)
	}
	return s.refresh(ctx)
}
