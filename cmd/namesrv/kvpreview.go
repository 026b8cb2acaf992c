package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/fsm"
	"namesrv/internal/util/terminal"
	"namesrv/remoting/protocol"
)

// previewKVDelete returns the effect of deleting a key.
func previewKVDelete(c *cli.Context, namespace, key string) routeChange {
	switch namespace {
	case fsm.OrderNamespace:
		return previewOf(c, api.Operation{Action: api.ActionSetOrder, Name: key})
	case fsm.DrainNamespace:
		return previewOf(c, api.Operation{Action: api.ActionUndrain, Name: key})
	}
	return routeChange{}
}

// previewKV returns the effect of storing entries.
func previewKV(c *cli.Context, entries ...api.KV) (all routeChange) {
	entries = slices.DeleteFunc(slices.Clone(entries), func(e api.KV) bool {
		return e.Namespace != fsm.OrderNamespace && e.Namespace != fsm.DrainNamespace
	})
	progress := terminal.NewProgress(c.App.ErrWriter, "checking ordered topics", len(entries))
	defer progress.Clear()
	for done := 0; done < len(entries) && all.err == nil; progress.Set(done) {
		batch := nextBatch(entries[done:])
		part := previewBatch(c, batch)
		for i, list := range all.topicLists() {
			*list = append(*list, *part.topicLists()[i]...)
		}
		all.err, done = part.err, done+len(batch)
	}
	all.risks = malformedOrders(c, entries)
	return all
}

func previewBatch(c *cli.Context, batch []api.KV) routeChange {
	if e := batch[0]; len(e.Value) > maxBatchBytes && e.Namespace == fsm.OrderNamespace { // too large for a batch
		return previewOf(c, api.Operation{Action: api.ActionSetOrder, Name: e.Key, Value: e.Value})
	}
	return fetchPreview(c, func(ctx context.Context, peer *client.Client) (api.Preview, error) {
		return peer.PreviewKV(ctx, batch)
	})
}

// malformedOrders warns about order configurations that make clients throw. A preview misses those that take effect
// only later, when the topic is created or orderMessageEnable is set.
func malformedOrders(c *cli.Context, entries []api.KV) []string {
	var topics []string
	var example string
	for _, e := range entries {
		if e.Namespace != fsm.OrderNamespace {
			continue
		}
		order := protocol.ParseOrder(e.Value)
		at := slices.IndexFunc(order, func(entry protocol.OrderEntry) bool { return entry.IsMalformed })
		if at < 0 {
			continue
		}
		if topics = append(topics, e.Key); len(topics) == 1 {
			example = order[at].Text
		}
	}
	if len(topics) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("clients throw an exception on the order configuration of %s: %s\n"+
		"%.80q is not of the form BROKER:QUEUES, as in broker-a:4;broker-b:4.",
		terminal.Quantity(len(topics), "topic", "topics"), listAffected(c, topics), example)}
}
