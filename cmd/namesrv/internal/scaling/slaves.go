package scaling

import (
	"context"
	"maps"
	"slices"
	"time"
)

// A slave copies its master's metadata every minute.
const (
	slaveTimeout = 3 * time.Minute
	slavePoll    = 3 * time.Second
)

// findIncompleteSlave returns the first slave of the new broker that differs from the template, or nil.
func (a *adder) findIncompleteSlave(ctx context.Context, f fleet) (slave *broker, lacks changes, err error) {
	for _, listed := range slices.DeleteFunc(f.members(a.Broker), isMaster) {
		if slave, err = a.connect(ctx, listed.Name, listed.Address); err != nil {
			return nil, lacks, err
		}
		have, err := slave.metadata(ctx)
		if err != nil {
			return nil, lacks, err
		}
		lacks = a.template.changesFor(have)
		lacks.bans = nil // slaves do not copy them
		if len(lacks.differences()) > 0 {
			return slave, lacks, nil
		}
	}
	return nil, lacks, nil
}

// advanceSlave waits for a slave to copy topics and groups, and then gives it the master's offsets that it lacks. A slave
// of 5.5.0 cannot decode them itself once a consumer has pulled from the master.
func (a *adder) advanceSlave(ctx context.Context, slave *broker, lacks changes, onMaster offsetTable) error {
	if lacksOnlyOffsets := len(lacks.differences()) == len(lacks.offsets); !lacksOnlyOffsets {
		return sleep(ctx, slavePoll)
	}
	topics := slices.Sorted(maps.Keys(lacks.offsets))
	err := a.forEach("topics with offsets on a slave", topics, parallelRequests, func(topic string) error {
		for _, missing := range lacks.offsets[topic] {
			s := subscription{topic, missing.group}
			for _, queue := range missing.queues {
				if err := slave.commit(ctx, s, queue, onMaster[s][queue]); err != nil {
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
