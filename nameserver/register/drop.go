package register

import (
	"context"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/nameserver/answer"
	"namesrv/nameserver/presence"
)

const (
	dropInterval = time.Second // time between two looks at the inventories
	maxDropped   = 2000        // topics in one log entry, each of up to 1 KiB
)

// TopicCreated must be called when a broker group registers a single topic with request 217.
func (h *Handlers) TopicCreated(broker, topic string) { h.inventories.created(broker, topic) }

// DropMissingTopics removes the routes of topics that their masters no longer have, until ctx ends. See inventory.go.
func (h *Handlers) DropMissingTopics(ctx context.Context) {
	tick := time.NewTicker(dropInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		var dropping sync.WaitGroup
		for _, f := range h.inventories.shortfalls(h.State()) {
			if h.Group.FeatureLevel() >= fsm.DropLevel && !h.Group.IsAlone() {
				dropping.Go(func() { h.drop(ctx, f) }) // in a queue, a result would become outdated
			}
		}
		dropping.Wait()
	}
}

// drop proposes the removal of missing topics. The next tick takes those that are left, or tries again after a failure.
func (h *Handlers) drop(ctx context.Context, f shortfall) {
	master, topics := routedPart(h.State(), f)
	if len(topics) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, answer.RegistrationLimit)
	defer cancel()
	res, err := h.Change(ctx, fsm.EncodeDrop(fsm.Drop{Key: f.master, Version: f.version, Topics: topics}), nil)
	if err == nil && res.Changed {
		h.log.Warn("a master no longer has some of its topics, so they are no longer routed to it",
			append(presence.BrokerFields(master), "topics", len(topics), "index", h.Group.Applied())...)
	}
}

// routedPart returns up to maxDropped missing topics that are still routed to their master.
func routedPart(state *fsm.State, f shortfall) (master *fsm.Live, topics []string) {
	master = state.LiveByKey(f.master)
	if master == nil || master.ID != 0 || master.DataVersion != f.version {
		return nil, nil
	}
	for name := range f.missing.All() {
		if state.NeedsDrop(master.Broker, name) {
			if topics = append(topics, name); len(topics) == maxDropped {
				break
			}
		}
	}
	return master, topics
}
