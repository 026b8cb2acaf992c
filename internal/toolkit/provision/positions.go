package provision

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"namesrv/internal/util/wait"
)

const (
	// commitPeriod is longer than the 5 s in which a running consumer commits its offsets, and a broker saves them.
	commitPeriod = 6 * time.Second
	// clientResetTime is how long a Java consumer takes to reset its offsets for one topic.
	clientResetTime = 10 * time.Second
	// maxChecks outlasts the 30 s until a consumer's next heartbeat, without which a broker cannot reset it.
	maxChecks = 7
)

// placement sets the offsets of one group to the start of some queues.
type placement struct {
	Subscription
	queues []int
	// isHeld says that a running consumer may remember another offset, with which it would overwrite a commit.
	isHeld bool
}

// position gives each reader a valid offset wherever it lacks one. That can repeat messages, but never skips any.
func (a *applier) position(ctx context.Context, missing map[string][]MissingOffsets, closed []Topic) error {
	placements := make(map[Subscription]placement)
	for topic, groups := range missing {
		for _, m := range groups {
			s := Subscription{topic, m.Group}
			placements[s] = placement{Subscription: s, queues: m.Queues}
		}
	}
	unread := make(map[string]int) // the queue counts of the topics that nobody can read yet
	for _, t := range closed {
		if a.have.Topics[t.Name].IsPlaceholder() {
			unread[t.Name] = t.ReadQueues
		}
	}
	for s, isBroadcasting := range a.running {
		if queues := a.withoutProgress(s, unread[s.Topic]); len(queues) > 0 && !isBroadcasting && a.resetsOnServer() {
			placements[s] = placement{Subscription: s, queues: queues, isHeld: true}
		}
	}
	if len(placements) > 0 {
		a.report.Logf("setting the offsets of subscriptions: %d", len(placements))
	}
	return a.place(ctx, slices.Collect(maps.Values(placements)))
}

// withoutProgress returns the queues in which a reset to the start repeats nothing that the group has consumed.
func (a *applier) withoutProgress(s Subscription, count int) (queues []int) {
	for queue := range count {
		if a.have.Offsets[s][queue] == 0 || !a.have.hasPosition(s, queue) {
			queues = append(queues, queue)
		}
	}
	return queues
}

// resetsOnServer reports whether the broker can override a consumer's offset at its next pull.
func (a *applier) resetsOnServer() bool {
	return a.broker.IsVersion5() && a.broker.IsEnabled("useServerSideResetOffset")
}

// place writes the queues of one group sequentially, because a broker loses concurrent first commits.
func (a *applier) place(ctx context.Context, placements []placement) error {
	return ForEach(a.report, "setting offsets", placements, ParallelRequests, func(p placement) error {
		if a.isRefused(Topic{Name: p.Topic}) {
			return nil
		}
		for _, queue := range p.queues {
			if err := a.placeQueue(ctx, p, queue); a.lacksGroup(err) {
				return nil
			} else if err != nil {
				return a.goOn(KindTopic, p.Topic, a.tolerate(fmt.Errorf("set the offset of group %s: %w", p.Group, err)))
			}
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		a.positioned[p.Group] = true
		return nil
	})
}

func (a *applier) placeQueue(ctx context.Context, p placement, queue int) error {
	if err := a.broker.Commit(ctx, p.Subscription, queue, 0); err != nil || !p.isHeld || !a.resetsOnServer() {
		return err
	}
	request := resetFields(p.Subscription)
	request["queueId"] = strconv.Itoa(queue)
	return a.tolerate(a.broker.send(ctx, resetOffset, request, nil))
}

// resetFields asks for the offset of the first message.
func resetFields(s Subscription) Fields {
	return Fields{"topic": s.Topic, "group": s.Group, "timestamp": "0", "isForce": "true"}
}

// Commit overwrites the offset of a group.
func (b *Broker) Commit(ctx context.Context, s Subscription, queue int, offset int64) error {
	return b.send(ctx, commitOffset, Fields{
		"topic": s.Topic, "consumerGroup": s.Group, "queueId": strconv.Itoa(queue),
		"commitOffset": strconv.FormatInt(offset, 10),
	}, nil)
}

// openWhenSettled opens each topic once its offsets have stayed valid for a commit period. A running consumer that
// remembers an old offset gives itself away by committing it, even if its group was unknown until then.
func (a *applier) openWhenSettled(ctx context.Context, closed []Topic) (err error) {
	s := settling{closed: closed}
	for err == nil && !s.isDone {
		err = a.checkSettled(ctx, &s)
	}
	return err
}

// settling is the state of openWhenSettled between two checks.
type settling struct {
	closed    []Topic
	checks    int
	resetTime time.Duration // how long clients need to obey the last reset
	isDone    bool
}

// checkSettled waits for one commit period, opens the topics whose offsets are valid, and corrects the other offsets.
func (a *applier) checkSettled(ctx context.Context, s *settling) error {
	s.closed = slices.DeleteFunc(s.closed, a.isRefused)
	isWaitUseless := s.checks > 0 && a.denied != nil // the broker does not let us correct the offsets
	needsWait := a.hasGroups && slices.ContainsFunc(s.closed, a.gainsReadQueues)
	if s.isDone = isWaitUseless || !needsWait; s.isDone {
		return a.open(ctx, s.closed)
	}
	if err := a.awaitCommits(ctx, commitPeriod+s.resetTime); err != nil {
		return err
	}
	invalid := a.findInvalid(s.closed)
	var settled []Topic
	settled, s.closed = splitSettled(s.closed, invalid)
	s.checks++
	if s.isDone = s.checks == maxChecks; s.isDone {
		a.giveUp(invalid)
	}
	if err := a.open(ctx, settled); err != nil || s.isDone {
		return err
	}
	return a.correct(ctx, s, invalid)
}

// awaitCommits gives running consumers time to commit their offsets, and then reads them.
func (a *applier) awaitCommits(ctx context.Context, period time.Duration) error {
	a.report.Logf("waiting %v for running consumers to commit their offsets", period)
	if wait.Sleep(ctx, period); ctx.Err() != nil {
		return ctx.Err()
	}
	return a.readConsumers(ctx)
}

// correct overwrites invalid offsets on the broker, and in the memory of running consumers.
func (a *applier) correct(ctx context.Context, s *settling, invalid []placement) (err error) {
	if err = a.place(ctx, invalid); err == nil && a.denied == nil {
		s.resetTime, err = a.resetClients(ctx, invalid)
	}
	return err
}

func (a *applier) gainsReadQueues(t Topic) bool {
	return a.have.Topics[t.Name].ReadQueues < t.ReadQueues
}

// findInvalid checks the queues that consumers cannot read yet.
func (a *applier) findInvalid(closed []Topic) (invalid []placement) {
	wanted := make(map[string]int, len(closed))
	for _, t := range closed {
		wanted[t.Name] = t.ReadQueues
	}
	for _, s := range sortedSubscriptions(a.readers) {
		p := placement{Subscription: s}
		for queue := a.have.Topics[s.Topic].ReadQueues; queue < wanted[s.Topic]; queue++ {
			if !a.have.hasPosition(s, queue) {
				p.queues = append(p.queues, queue)
				p.isHeld = p.isHeld || a.have.Offsets[s][queue] > 0
			}
		}
		if len(p.queues) > 0 {
			invalid = append(invalid, p)
		}
	}
	return invalid
}

func splitSettled(topics []Topic, invalid []placement) (settled, unsettled []Topic) {
	isInvalid := make(map[string]bool)
	for _, p := range invalid {
		isInvalid[p.Topic] = true
	}
	for _, t := range topics {
		if isInvalid[t.Name] {
			unsettled = append(unsettled, t)
		} else {
			settled = append(settled, t)
		}
	}
	return settled, unsettled
}

func (a *applier) giveUp(invalid []placement) {
	for _, p := range invalid {
		a.refuse(KindTopic, p.Topic, fmt.Errorf("group %s keeps committing an old offset, and would skip messages: "+
			"stop its consumers, and repeat the command", p.Group))
	}
}

// resetClients makes a broker without server-side resets tell the consumers to reset themselves, and returns how long
// they will need. Such a broker resets only write queues, so the topics get those early. Producers with an old route can
// then store messages, but no consumer can pull, and thereby be moved to the end.
func (a *applier) resetClients(ctx context.Context, invalid []placement) (time.Duration, error) {
	if a.resetsOnServer() {
		return 0, nil
	}
	held := slices.DeleteFunc(slices.Clone(invalid), func(p placement) bool { return !p.isHeld })
	widened := make(map[string]Topic)
	for _, p := range held {
		if have, wanted := a.have.Topics[p.Topic], a.Topics[p.Topic]; have.WriteQueues < wanted.ReadQueues {
			widened[p.Topic] = wanted.readOnly(have.ReadQueues, wanted.ReadQueues)
		}
	}
	if err := a.writeTopics(ctx, "preparing resets", slices.Collect(maps.Values(widened))); err != nil {
		return 0, err
	}
	var longest time.Duration
	busy := make(map[string]time.Duration) // by group: a consumer resets one topic at a time
	for _, p := range held {
		a.report.Logf("resetting the running consumers of %s", p.Subscription)
		response, err := a.broker.Call(ctx, resetOffset, resetFields(p.Subscription), nil)
		if response == nil {
			return 0, err
		}
		if err == nil { // otherwise the next check tries again
			busy[p.Group] += clientResetTime
			longest = max(longest, busy[p.Group])
		}
	}
	return longest, nil
}
