//go:build system || long

package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestBrokerListIsConsistent promises that the list of all brokers is always consistent while brokers register and
// unregister. The list has two parts: the broker names in each RocketMQ cluster, and the addresses of each broker.
// Every broker must be in both parts or in none.
//
// Known fault (apache/rocketmq#1432): lists fail or are inconsistent while brokers register and unregister.
func TestBrokerListIsConsistent(t *testing.T) {
	c := harness.StartCluster(t)
	ctx, cancel := context.WithTimeout(t.Context(), harness.ShortOrLong(6*time.Second, time.Minute))
	defer cancel()
	var wg sync.WaitGroup
	var changes, lists atomic.Int64
	for i, b := range harness.Registrations("list", 24, 2*time.Minute) {
		conn := harness.Dial(t, c.Nodes[i%3].Client)
		wg.Go(func() {
			for turn := 0; ctx.Err() == nil; turn++ {
				f := b.Frame()
				if turn%2 == 1 {
					f = b.Unregister()
				}
				if _, err := conn.Call(ctx, f); err == nil {
					changes.Add(1)
				}
			}
		})
	}
	for _, n := range c.Nodes {
		conn := harness.Dial(t, n.Client)
		wg.Go(func() {
			for ctx.Err() == nil {
				response, err := conn.Call(ctx, rocketmq.ClusterInfo())
				if err != nil {
					continue
				}
				lists.Add(1)
				if err := consistent(response); err != nil {
					t.Errorf("%s: %v", n.ID, err)
					return
				}
			}
		})
	}
	wg.Wait()
	t.Logf("%d lists checked during %d changes", lists.Load(), changes.Load())
	if lists.Load() == 0 || changes.Load() == 0 {
		t.Error("there were no lists or no changes")
	}
}

// bareID finds broker IDs that are keys of a JSON object without quotes, as in {0:"10.0.0.1:10911"}. The Apache name
// server writes them like this.
var bareID = regexp.MustCompile(`([{,])([0-9]+):`)

func consistent(response *rocketmq.Frame) error {
	if err := rocketmq.ErrorOf(response, nil); err != nil {
		return err
	}
	var list struct {
		BrokerAddrTable map[string]struct {
			BrokerAddrs map[string]string `json:"brokerAddrs"`
		} `json:"brokerAddrTable"`
		ClusterAddrTable map[string][]string `json:"clusterAddrTable"`
	}
	if err := json.Unmarshal(bareID.ReplaceAll(response.Body, []byte(`$1"$2":`)), &list); err != nil {
		return fmt.Errorf("%w: %s", err, response.Body)
	}
	inCluster := map[string]bool{}
	for _, names := range list.ClusterAddrTable {
		for _, name := range names {
			inCluster[name] = true
			if len(list.BrokerAddrTable[name].BrokerAddrs) == 0 {
				return fmt.Errorf("%s is in a cluster but has no address: %s", name, response.Body)
			}
		}
	}
	for name := range list.BrokerAddrTable {
		if !inCluster[name] {
			return fmt.Errorf("%s has an address but is in no cluster: %s", name, response.Body)
		}
	}
	return nil
}
