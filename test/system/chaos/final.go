package main

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// awaitBrokers waits until every peer lists all given brokers. It returns an error if this takes too long.
func awaitBrokers(ctx context.Context, c *harness.Cluster, brokers []rocketmq.Registration) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	for _, n := range c.Nodes {
		if err := harness.Poll(ctx, func() error { return n.Lists(ctx, brokers...) }); err != nil {
			return fmt.Errorf("brokers at %s: %w", n.ID, err)
		}
	}
	return nil
}

// hasKeys returns an error if a peer lacks one of the given keys.
func hasKeys(ctx context.Context, n *harness.Node, keys []string) error {
	body, err := fetchBody(ctx, n, rocketmq.KVList(keptNamespace))
	if err != nil {
		return fmt.Errorf("acknowledged keys at %s: %w", n.ID, err)
	}
	var kv struct {
		Table map[string]string `json:"table"`
	}
	if err := json.Unmarshal(body, &kv); err != nil {
		return err
	}
	var lost []string
	for _, key := range keys {
		if kv.Table[key] != key {
			lost = append(lost, key)
		}
	}
	if len(lost) > 0 {
		return fmt.Errorf("%s lost %d of %d acknowledged keys: %.300v", n.ID, len(lost), len(keys), lost)
	}
	return nil
}

// fetchBody returns the body of a successful answer. If the request fails, it is repeated for some seconds.
func fetchBody(ctx context.Context, n *harness.Node, f *rocketmq.Frame) (out []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	err = harness.Poll(ctx, func() error {
		response, err := rocketmq.Query(ctx, n.Client, f)
		if err = rocketmq.ErrorOf(response, err); err == nil {
			out = response.Body
		}
		return err
	})
	return out, err
}

// sameResponses checks that all peers answer requests with the same bytes. If the responses differ, it repeats the request
// for the 35 s of docs/guarantees.md. These brokers can answer after they have unregistered, so a journal keeps them for 15 s.
func sameResponses(ctx context.Context, c *harness.Cluster) (compared int, err error) {
	raw, err := fetchBody(ctx, c.Nodes[0], rocketmq.AllTopics())
	if err != nil {
		return 0, err
	}
	var all struct {
		TopicList []string
	}
	if err := json.Unmarshal(raw, &all); err != nil {
		return 0, err
	}
	for _, f := range harness.ReadRequests(all.TopicList) {
		sctx, cancel := context.WithTimeout(ctx, 35*time.Second)
		err := harness.Poll(sctx, func() error {
			response, err := harness.SameResponse(sctx, c.Clients(), f)
			if err == nil && response.Code == rocketmq.TopicNotExist {
				return nil // the topic is gone, because its broker was silent for too long
			}
			return rocketmq.ErrorOf(response, err)
		})
		cancel()
		if err != nil {
			return compared, fmt.Errorf("different answers to request %d %v: %w", f.Code, f.Fields, err)
		}
		compared += len(c.Nodes)
	}
	return compared, nil
}
