package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"namesrv/test/system/harness"
)

// The faults in this file take the majority away for a long time. Their victims are two voters.
const (
	killMajority  = "kill for long"
	pauseMajority = "pause for long"
)

const (
	// extraOutage is added to the duration of these faults. It is more than a peer with the WAN profile needs to be isolated.
	extraOutage = 9 * time.Second
	// followLimit is how long a peer that is isolated may take to show the brokers as they are. A broker that has died while
	// it waited for a response keeps its timeout.
	followLimit = liveTimeout + 15*time.Second
)

// loseMajority kills or pauses two voters. Before the fault ends, it checks that all other peers have followed the
// brokers meanwhile.
func (in *injector) loseMajority(ctx context.Context, how string, victims []*harness.Node) (undo func() error, err error) {
	end, err := in.begin(ctx, how, victims)
	if err != nil || in.refuse {
		return end, err
	}
	older := in.churn.count()
	return func() error {
		others := slices.DeleteFunc(slices.Clone(in.cluster.Nodes), func(n *harness.Node) bool { return slices.Contains(victims, n) })
		ctx, cancel := context.WithTimeout(ctx, followLimit)
		defer cancel()
		// An older broker may have died before the start of a peer. Such a broker rightly stays in its routes.
		if err := in.churn.awaitRoutes(ctx, others, older); err != nil && !errors.Is(err, context.Canceled) {
			in.wrong = append(in.wrong, fmt.Sprintf("without a majority: %v", err))
		}
		return end()
	}, nil
}
