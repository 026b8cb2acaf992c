package scaling

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/remoting/protocol"
)

// batchSize is the number of topics or groups in one request. The broker rewrites a whole file for each request.
const batchSize = 1000

// apply writes the groups first, so that consumers cannot create them with defaults once they see the topics.
func (a *adder) apply(ctx context.Context, b *broker, c changes) error {
	a.logf("creating %s", cliutil.Quantity(len(c.groups), "consumer group", "consumer groups"))
	if err := a.createGroups(ctx, b, c.groups); err != nil {
		return err
	}
	err := a.forEach("copying read bans", c.bans, 1, func(s subscription) error {
		return b.send(ctx, updateReadBan, fields{"group": s.group, "topic": s.topic, "readable": "false"}, nil)
	})
	if err != nil {
		return err
	}
	a.logf("creating %s", cliutil.Quantity(len(c.topics), "topic", "topics"))
	if err := a.createTopics(ctx, b, c.topics); err != nil {
		return err
	}
	err = a.forEach("copying consume modes", c.modes, 1, func(m requestMode) error {
		return b.send(ctx, updateRequestMode, nil, m)
	})
	if err != nil {
		return err
	}
	a.logf("committing %s", cliutil.Quantity(c.countOffsets(), "offset", "offsets"))
	topics := slices.Sorted(maps.Keys(c.offsets))
	return a.forEach("topics with offsets", topics, parallelRequests, func(name string) error {
		return b.commitZero(ctx, a.template.topics[name], c.offsets[name])
	})
}

func (a *adder) createGroups(ctx context.Context, b *broker, groups []group) error {
	requests := make([]group, len(groups))
	for i, g := range groups {
		requests[i] = maps.Clone(g)
		if attributes, found := g["attributes"].(map[string]any); found {
			requests[i]["attributes"] = asAdditions(attributes)
		}
	}
	err := a.sendBatches(ctx, b, batchRequest{updateGroupList, "groupConfigList"}, requests)
	if !errors.Is(err, errUnsupported) {
		return err
	}
	return a.forEach("groups", requests, 1, func(g group) error { return b.send(ctx, updateGroup, nil, g) })
}

// createTopics must not get a topic that the broker already has with the same settings, because the broker would then
// ignore the whole batch.
func (a *adder) createTopics(ctx context.Context, b *broker, topics []topic) error {
	requests := slices.Clone(topics)
	for i := range requests {
		requests[i].Attributes = asAdditions(requests[i].Attributes)
	}
	err := a.sendBatches(ctx, b, batchRequest{updateTopicList, "topicConfigList"}, requests)
	if !errors.Is(err, errUnsupported) {
		return err
	}
	return a.forEach("topics", requests, 1, func(t topic) error {
		return b.send(ctx, protocol.UpdateAndCreateTopic, t.asFields(), nil)
	})
}

// batchRequest is a request whose body has one list.
type batchRequest struct {
	code protocol.Code
	list string
}

func (c *Config) sendBatches[T any](ctx context.Context, b *broker, request batchRequest, items []T) error {
	return c.forEach("batches", slices.Collect(slices.Chunk(items, batchSize)), 1, func(batch []T) error {
		return b.send(ctx, request.code, nil, map[string][]T{request.list: batch})
	})
}

// asAdditions returns attributes in the form in which requests add them.
func asAdditions[V any](attributes map[string]V) map[string]V {
	additions := make(map[string]V, len(attributes))
	for key, value := range attributes {
		additions["+"+key] = value
	}
	return additions
}

func (t topic) asFields() fields {
	var attributes []string
	for key, value := range t.Attributes {
		attributes = append(attributes, key+"="+value)
	}
	return fields{
		"topic": t.Name, "defaultTopic": "TBW102", "topicFilterType": t.FilterType,
		"readQueueNums": strconv.Itoa(t.ReadQueues), "writeQueueNums": strconv.Itoa(t.WriteQueues),
		"perm": strconv.Itoa(t.Perm), "topicSysFlag": strconv.Itoa(t.SysFlag),
		"order": strconv.FormatBool(t.IsOrdered), "attributes": strings.Join(attributes, ","),
	}
}

// commitZero makes groups start at the first message of a topic's queues. A commit overwrites any offset, so it is
// safe only on an empty queue. The commits are sequential, because a broker loses concurrent first commits of a group.
func (b *broker) commitZero(ctx context.Context, t topic, groups []missingOffsets) error {
	ranges, err := b.queueRanges(ctx, t)
	if err != nil {
		return err
	}
	for _, missing := range groups {
		for _, queue := range missing.queues {
			if ranges[queue].End > 0 {
				return fmt.Errorf("%s already has messages of %s, but group %s has no offset there: "+
					"start its consumers, or set its offset with mqadmin", b.Name, t.Name, missing.group)
			}
			if err := b.commit(ctx, subscription{t.Name, missing.group}, queue, 0); err != nil {
				return err
			}
		}
	}
	return nil
}

func (b *broker) commit(ctx context.Context, s subscription, queue int, offset int64) error {
	return b.send(ctx, commitOffset, fields{
		"topic": s.topic, "consumerGroup": s.group, "queueId": strconv.Itoa(queue),
		"commitOffset": strconv.FormatInt(offset, 10),
	}, nil)
}
