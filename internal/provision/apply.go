package provision

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"namesrv/remoting/protocol"
)

// batchSize is the number of topics or groups in one request. The broker rewrites a whole file for each request.
const batchSize = 1000

// Apply writes the groups first, so that consumers cannot create them with defaults once they see the topics.
func (t *Template) Apply(ctx context.Context, r Reporter, b *Broker, c Changes) error {
	r.Logf("creating consumer groups: %d", len(c.Groups))
	if err := createGroups(ctx, r, b, c.Groups); err != nil {
		return err
	}
	err := ForEach(r, "copying read bans", c.Bans, 1, func(s Subscription) error {
		return b.send(ctx, updateReadBan, Fields{"group": s.Group, "topic": s.Topic, "readable": "false"}, nil)
	})
	if err != nil {
		return err
	}
	r.Logf("creating topics: %d", len(c.Topics))
	if err := createTopics(ctx, r, b, c.Topics); err != nil {
		return err
	}
	err = ForEach(r, "copying consume modes", c.modes, 1, func(m RequestMode) error {
		return b.send(ctx, updateRequestMode, nil, m)
	})
	if err != nil {
		return err
	}
	r.Logf("committing offsets: %d", c.CountOffsets())
	topics := slices.Sorted(maps.Keys(c.Offsets))
	return ForEach(r, "topics with offsets", topics, ParallelRequests, func(name string) error {
		return b.commitZero(ctx, t.Topics[name], c.Offsets[name])
	})
}

func createGroups(ctx context.Context, r Reporter, b *Broker, groups []Group) error {
	requests := make([]Group, len(groups))
	for i, g := range groups {
		requests[i] = maps.Clone(g)
		if attributes, found := g["attributes"].(map[string]any); found {
			requests[i]["attributes"] = asAdditions(attributes)
		}
	}
	err := sendBatches(ctx, r, b, batchRequest{updateGroupList, "groupConfigList"}, requests)
	if !errors.Is(err, errUnsupported) {
		return err
	}
	return ForEach(r, "groups", requests, 1, func(g Group) error { return b.send(ctx, updateGroup, nil, g) })
}

// createTopics must not get a topic that the broker already has with the same settings, because the broker would then
// ignore the whole batch.
func createTopics(ctx context.Context, r Reporter, b *Broker, topics []Topic) error {
	requests := slices.Clone(topics)
	for i := range requests {
		requests[i].Attributes = asAdditions(requests[i].Attributes)
	}
	err := sendBatches(ctx, r, b, batchRequest{updateTopicList, "topicConfigList"}, requests)
	if !errors.Is(err, errUnsupported) {
		return err
	}
	return ForEach(r, "topics", requests, 1, func(t Topic) error {
		return b.send(ctx, protocol.UpdateAndCreateTopic, t.asFields(), nil)
	})
}

// batchRequest is a request whose body has one list.
type batchRequest struct {
	code protocol.Code
	list string
}

func sendBatches[T any](ctx context.Context, r Reporter, b *Broker, request batchRequest, items []T) error {
	return ForEach(r, "batches", slices.Collect(slices.Chunk(items, batchSize)), 1, func(batch []T) error {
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

func (t Topic) asFields() Fields {
	var attributes []string
	for key, value := range t.Attributes {
		attributes = append(attributes, key+"="+value)
	}
	return Fields{
		"topic": t.Name, "defaultTopic": "TBW102", "topicFilterType": t.FilterType,
		"readQueueNums": strconv.Itoa(t.ReadQueues), "writeQueueNums": strconv.Itoa(t.WriteQueues),
		"perm": strconv.Itoa(t.Perm), "topicSysFlag": strconv.Itoa(t.SysFlag),
		"order": strconv.FormatBool(t.IsOrdered), "attributes": strings.Join(attributes, ","),
	}
}

// commitZero makes groups start at the first message of a topic's queues. A commit overwrites any offset, so it is
// safe only on an empty queue. The commits are sequential, because a broker loses concurrent first commits of a group.
func (b *Broker) commitZero(ctx context.Context, t Topic, groups []MissingOffsets) error {
	ranges, err := b.QueueRanges(ctx, t)
	if err != nil {
		return err
	}
	for _, missing := range groups {
		for _, queue := range missing.Queues {
			if ranges[queue].End > 0 {
				return fmt.Errorf("%s already has messages of %s, but group %s has no offset there: "+
					"start its consumers, or set its offset with mqadmin", b.Name, t.Name, missing.Group)
			}
			if err := b.Commit(ctx, Subscription{t.Name, missing.Group}, queue, 0); err != nil {
				return err
			}
		}
	}
	return nil
}

func (b *Broker) Commit(ctx context.Context, s Subscription, queue int, offset int64) error {
	return b.send(ctx, commitOffset, Fields{
		"topic": s.Topic, "consumerGroup": s.Group, "queueId": strconv.Itoa(queue),
		"commitOffset": strconv.FormatInt(offset, 10),
	}, nil)
}
