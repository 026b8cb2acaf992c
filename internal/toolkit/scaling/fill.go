package scaling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/fsm"
	"namesrv/internal/toolkit/provision"
)

const (
	// firstFlush is how long after its start a broker first saves its offsets.
	firstFlush = 10 * time.Second
	// maxRounds limits how often the new broker is written to. Later rounds repair what a restart or a race has lost.
	maxRounds = 3
)

// fill writes to the broker until a later inspection finds nothing missing. It waits even if nothing was missing
// at first, because an interrupted run may have left offsets that are only in the broker's memory.
func (a *adder) fill(ctx context.Context, now target) (_ target, err error) {
	for range maxRounds {
		result, err := now.goal.Apply(ctx, a, now.master)
		if err := cmp.Or(err, result.Err()); err != nil {
			return now, err
		}
		if !a.isLive { // no keys move yet, because routes omit a drained broker from the order configurations
			if err := a.extendOrders(now.fleet); err != nil {
				return now, err
			}
		}
		if err := a.awaitFlush(ctx, now.master); err != nil {
			return now, err
		}
		if len(now.fleet.members(a.Broker)) > 1 {
			a.Logf("waiting for the slaves to copy everything, which can take a minute")
		}
		written := now.master.Addr
		if now, err = a.verify(ctx); err != nil {
			return now, err
		}
		if len(now.pending.Missing()) == 0 && now.master.Addr == written {
			return now, nil
		}
	}
	return now, fmt.Errorf("%s still lacks %s", a.Broker, provision.ListNames(now.pending.Missing()))
}

func (a *adder) awaitFlush(ctx context.Context, b *provision.Broker) error {
	flush := max(firstFlush, time.Duration(b.Number("flushConsumerOffsetInterval"))*time.Millisecond)
	a.Logf("waiting %v for %s to save the offsets", flush+time.Second, b)
	return sleep(ctx, flush+time.Second)
}

// verify inspects the new broker again. If its master is complete, verify waits until the slaves are, too.
func (a *adder) verify(ctx context.Context) (target, error) {
	for deadline := time.Now().Add(slaveTimeout); ; {
		now, err := a.inspect(ctx)
		if err != nil {
			return now, err
		}
		if !a.isLive && !now.listed.Drained {
			return now, errors.New("somebody has ended its drain; see: namesrv events")
		}
		if err := a.checkConflicts(now); err != nil || len(now.pending.Missing()) > 0 {
			return now, err
		}
		slave, lacks, err := a.findIncompleteSlave(ctx, now)
		if err != nil || slave == nil {
			return now, err
		}
		if time.Now().After(deadline) {
			return now, fmt.Errorf("the slave %s has not copied %s: see its log", slave, provision.ListNames(lacks.Differences()))
		}
		if err := a.advanceSlave(ctx, slave, lacks, now.have.Offsets); err != nil {
			return now, err
		}
	}
}

// missingOrders returns the order configurations that list only the template, with the new broker added. A topic
// that keeps its own settings may not have the queues for that.
func (a *adder) missingOrders(f fleet) []api.KV {
	var entries []api.KV
	for name := range a.template.Topics {
		order := f.orders[name]
		queues, hasTemplate := queuesInOrder(order, a.Like)
		_, hasBroker := queuesInOrder(order, a.Broker)
		if hasTemplate && !hasBroker && !slices.Contains(a.keptTopics, name) {
			extended := strings.TrimRight(order, ";") + ";" + a.Broker + ":" + queues
			entries = append(entries, api.KV{Namespace: fsm.OrderNamespace, Key: name, Value: extended})
		}
	}
	return entries
}

func (a *adder) extendOrders(f fleet) error {
	batches := slices.Collect(slices.Chunk(a.missingOrders(f), api.MaxKVBatch))
	return provision.ForEach(a, "batches of order configurations", batches, 1, func(batch []api.KV) error {
		return a.Change(func(ctx context.Context, peer *client.Client) error {
			errs, err := peer.PutKVBatch(ctx, batch)
			return errors.Join(append(errs, err)...)
		})
	})
}
