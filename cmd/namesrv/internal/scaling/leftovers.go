package scaling

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"namesrv/internal/provision"
	"namesrv/remoting/protocol"
)

// Kind says why messages are still on a broker.
type Kind string

// The kinds of [Leftover].
const (
	Backlog      Kind = "backlog"
	Retries      Kind = "retries"
	Delayed      Kind = "delayed"
	Timers       Kind = "timers"
	Popped       Kind = "pop"
	Transactions Kind = "transactions"
	Undispatched Kind = "undispatched"

	DeadLetters           Kind = "dead-letters"
	AbandonedTransactions Kind = "abandoned-transactions"
	Unread                Kind = "unread"
	RemovedQueues         Kind = "removed-queues"
)

// needsDecision reports whether such messages stay however long one waits.
func (k Kind) needsDecision() bool {
	return k == DeadLetters || k == AbandonedTransactions || k == Unread || k == RemovedQueues
}

// Leftover is a number of messages that would be lost with a broker.
type Leftover struct {
	Kind  Kind   `json:"kind"`
	Name  string `json:"name"` // such as TOPIC@GROUP, by which the operator can abandon them; otherwise ""
	Count int64  `json:"count"`
	Text  string `json:"text"` // says what is counted, and for whom
}

// Internal topics and groups of a broker.
const (
	scheduleTopic    = "SCHEDULE_TOPIC_XXXX"
	halfTopic        = "RMQ_SYS_TRANS_HALF_TOPIC"
	abandonedTopic   = "TRANS_CHECK_MAX_TIME_TOPIC"
	transactionGroup = "CID_RMQ_SYS_TRANS"
	reviveGroup      = "CID_RMQ_SYS_REVIVE_GROUP"
)

func (s *survey) report(l Leftover) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if l.Count != 0 {
		s.found = append(s.found, l)
	}
}

func (s *survey) run(ctx context.Context) ([]Leftover, error) {
	for _, check := range []func(context.Context) error{s.checkStatus, s.checkDelayLevels, s.checkTransactions,
		s.checkCheckpoints, s.checkTopics} {
		if err := check(ctx); err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(s.found, func(a, b Leftover) int { return cmp.Compare(a.Name, b.Name) })
	return s.found, nil
}

func (s *survey) checkStatus(context.Context) error {
	counters := map[string]Leftover{
		"dispatchBehindBytes": {Kind: Undispatched, Text: "bytes of messages that are not in their queues yet"},
	}
	if s.broker.IsEnabled("timerWheelEnable") {
		counters["timerOffsetBehind"] = Leftover{Kind: Timers, Text: "timer or POP messages that are not scheduled yet"}
		counters["timerCongestNum"] = Leftover{Kind: Timers,
			Text: "timer messages that are not due, or POP messages within their invisible time"}
	}
	for _, name := range slices.Sorted(maps.Keys(counters)) {
		l := counters[name]
		var err error
		if l.Count, err = strconv.ParseInt(s.status[name], 10, 64); err != nil {
			return fmt.Errorf("%s does not report %s: %w", s.broker, name, err)
		}
		s.report(l)
	}
	return nil
}

// checkDelayLevels does not use the broker's status, which omits a level until it has delivered a message.
func (s *survey) checkDelayLevels(ctx context.Context) error {
	var delivered struct {
		ByLevel map[int]int64 `json:"offsetTable"`
	}
	if err := s.broker.Get(ctx, provision.GetDelayOffsets, &delivered); err != nil {
		return err
	}
	for queue, delay := range delayLevels(s.broker) {
		end, err := s.broker.QueueEnd(ctx, scheduleTopic, queue)
		if err != nil {
			return err
		}
		s.report(Leftover{Kind: Delayed, Count: max(0, end-delivered.ByLevel[queue+1]),
			Text: "delayed messages or retries that are due within " + delay})
	}
	return nil
}

func (s *survey) checkTransactions(ctx context.Context) error {
	end, err := s.broker.QueueEnd(ctx, halfTopic, 0)
	if err != nil {
		return err
	}
	checked := s.offsets[provision.Subscription{Topic: halfTopic, Group: transactionGroup}][0]
	s.report(Leftover{Kind: Transactions, Count: max(0, end-checked), Text: "transactions that may still be open"})
	return nil
}

// checkCheckpoints finds POP messages whose invisible time has ended, but which the broker has not yet either dropped as
// acknowledged or turned into retries.
func (s *survey) checkCheckpoints(ctx context.Context) error {
	topic := protocol.ReviveTopicPrefix + s.broker.Settings.Get("brokerClusterName")
	l := Leftover{Kind: Popped, Text: "revive queues with POP messages that may be delivered again"}
	for queue := range s.broker.Number("reviveQueueNum") {
		var next int64
		if last, found := s.offsets[provision.Subscription{Topic: topic, Group: reviveGroup}][queue]; found {
			next = last + 1
		}
		found, err := hasCheckpoint(ctx, s.broker, topic, queue, next)
		if err != nil {
			return err
		}
		if found {
			l.Count++
		}
	}
	s.report(l)
	return nil
}

// Response codes of a pull that has found no message.
const (
	pullNotFound    protocol.Code = 19
	pullRetry       protocol.Code = 20
	pullOffsetMoved protocol.Code = 21
)

// hasCheckpoint searches a revive queue from an offset on. Comparing offsets is not enough, because acknowledgements
// after the last checkpoint stay unconsumed.
func hasCheckpoint(ctx context.Context, b *provision.Broker, topic string, queue int, offset int64) (bool, error) {
	const hasSubscription = "4"
	end, err := b.QueueEnd(ctx, topic, queue)
	for err == nil && offset < end {
		response, pullErr := b.Call(ctx, provision.PullMessage, provision.Fields{
			"consumerGroup": provision.ToolsGroup, "topic": topic, "queueId": strconv.Itoa(queue),
			"queueOffset": strconv.FormatInt(offset, 10), "maxMsgNums": "1", "sysFlag": hasSubscription,
			"commitOffset": "0", "suspendTimeoutMillis": "0", "subscription": "ck", "subVersion": "0",
			"expressionType": "TAG",
		}, nil)
		if pullErr == nil {
			return true, nil
		}
		if response == nil || !slices.Contains([]protocol.Code{pullNotFound, pullRetry, pullOffsetMoved}, response.Code) {
			return false, pullErr
		}
		next, _ := strconv.ParseInt(response.ExtFields["nextBeginOffset"], 10, 64)
		if next <= offset {
			return false, pullErr
		}
		offset = next
	}
	return false, err
}

func (s *survey) checkTopics(ctx context.Context) error {
	readers := make(map[string][]provision.Subscription)
	for r := range s.readers {
		readers[r.Topic] = append(readers[r.Topic], r)
	}
	names := s.topics.Names(func(t provision.Topic) bool {
		holdsUserMessages := s.fleet.isUserTopic(t) || kindWithoutReader(t.Name) != Unread
		return t.Name != provision.ProxyTopic && (holdsUserMessages || len(readers[t.Name]) > 0)
	})
	return provision.ForEach(s, "checking topics", names, provision.ParallelRequests, func(name string) error {
		return s.checkTopic(ctx, s.topics.Topics[name], readers[name])
	})
}

func (s *survey) checkTopic(ctx context.Context, t provision.Topic, readers []provision.Subscription) error {
	ranges, err := s.broker.QueueRanges(ctx, t)
	if err != nil {
		return err
	}
	if err := s.addRemovedQueues(ctx, t, readers, ranges); err != nil {
		return err
	}
	if len(readers) == 0 {
		s.report(Leftover{Kind: kindWithoutReader(t.Name), Name: t.Name, Count: countUnread(ranges, nil),
			Text: "messages in " + t.Name + " that no group reads"})
	}
	readable := maps.Clone(ranges)
	maps.DeleteFunc(readable, func(queue int, _ provision.QueueRange) bool { return queue >= t.ReadQueues })
	for _, r := range readers {
		l := Leftover{Kind: Backlog, Name: r.String(), Count: countUnread(readable, s.offsets[r]),
			Text: fmt.Sprintf("messages in %s for group %s", t.Name, r.GroupName())}
		if strings.HasPrefix(t.Name, provision.RetryPrefix) {
			l.Kind = Retries
		}
		s.report(l)
		unreadable := countUnread(ranges, s.offsets[r]) - l.Count
		s.report(Leftover{Kind: RemovedQueues, Name: l.Name + "@removed", Count: unreadable,
			Text: fmt.Sprintf("%s, in queues beyond its %d read queues", l.Text, t.ReadQueues)})
	}
	return nil
}

// emptyQueueLimit ends the search for removed queues, which no request lists. Each query for a queue that does not exist
// costs the broker some memory until it restarts.
const emptyQueueLimit = 4

// addRemovedQueues adds the queues that a topic had before it was shrunk.
func (s *survey) addRemovedQueues(ctx context.Context, t provision.Topic, readers []provision.Subscription, ranges map[int]provision.QueueRange) error {
	last := len(ranges) - 1
	for _, r := range readers {
		for queue := range s.offsets[r] {
			last = max(last, queue)
		}
	}
	for queue := len(ranges); queue <= last+emptyQueueLimit; queue++ {
		end, err := s.broker.QueueEnd(ctx, t.Name, queue)
		if err != nil {
			return err
		}
		if end == 0 {
			continue
		}
		start, err := s.broker.QueueOffset(ctx, provision.GetMinOffset, t.Name, queue)
		if err != nil {
			return err
		}
		ranges[queue], last = provision.QueueRange{Queue: queue, Start: start, End: end}, max(last, queue)
	}
	return nil
}

func kindWithoutReader(topic string) Kind {
	switch {
	case strings.HasPrefix(topic, provision.RetryPrefix):
		return Retries
	case strings.HasPrefix(topic, provision.DeadLetterPrefix):
		return DeadLetters
	case strings.HasSuffix(topic, abandonedTopic):
		return AbandonedTransactions
	}
	return Unread
}

// countUnread counts all messages of a queue that has no offset.
func countUnread(ranges map[int]provision.QueueRange, offsets map[int]int64) (count int64) {
	for queue, r := range ranges {
		count += max(0, r.End-max(r.Start, offsets[queue]))
	}
	return count
}
