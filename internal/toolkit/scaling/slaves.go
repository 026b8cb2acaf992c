package scaling

import (
	"context"
	"maps"
	"slices"
	"time"

	"namesrv/internal/toolkit/provision"
)

// A slave copies its master's metadata every minute.
const (
	slaveTimeout = 3 * time.Minute
	slavePoll    = 3 * time.Second
)

// findIncompleteSlave returns the first slave of the new broker that differs from the goal, or nil.
func (a *adder) findIncompleteSlave(ctx context.Context,
	now target) (slave *provision.Broker, lacks provision.Changes, err error) {
	for _, listed := range slices.DeleteFunc(now.fleet.members(a.Broker), isMaster) {
		if slave, err = a.connect(ctx, listed.Name, listed.Address); err != nil {
			return nil, lacks, err
		}
		have, err := slave.Metadata(ctx)
		if err != nil {
			return nil, lacks, err
		}
		lacks = now.goal.ChangesFor(have)
		lacks.Bans = nil // slaves do not copy them
		if len(lacks.Differences()) > 0 {
			return slave, lacks, nil
		}
	}
	return nil, lacks, nil
}

// advanceSlave waits for a slave to copy topics and groups, and then gives it the master's offsets that it lacks. A slave
// of 5.5.0 cannot decode them itself once a consumer has pulled from the master.
func (a *adder) advanceSlave(ctx context.Context, slave *provision.Broker, lacks provision.Changes,
	onMaster provision.OffsetTable) error {
	if lacksOnlyOffsets := len(lacks.Differences()) == len(lacks.Offsets); !lacksOnlyOffsets {
		return sleep(ctx, slavePoll)
	}
	topics := slices.Sorted(maps.Keys(lacks.Offsets))
	err := provision.ForEach(a, "topics with offsets on a slave", topics, provision.ParallelRequests, func(topic string) error {
		for _, missing := range lacks.Offsets[topic] {
			s := provision.Subscription{Topic: topic, Group: missing.Group}
			for _, queue := range missing.Queues {
				if err := slave.Commit(ctx, s, queue, onMaster[s][queue]); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return a.awaitFlush(ctx, slave)
}
