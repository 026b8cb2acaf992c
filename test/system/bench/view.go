package main

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// viewName is the name of the address view, and of the listener that selects it.
const viewName = "outside"

// measuresView reports whether the table has the row for a view. Another build may not know views.
func (o options) measuresView() bool { return o.other == "" && o.isSelected(rowView) }

// addViewListeners gives servers a second listener, if a view is measured. It returns the addresses of these listeners
// by client address.
func (o options) addViewListeners(nodes ...*harness.Node) (map[string]string, error) {
	if !o.measuresView() {
		return nil, nil
	}
	outside := map[string]string{}
	for _, n := range nodes {
		addr, err := rocketmq.FreeAddr()
		if err != nil {
			return nil, err
		}
		n.AddFlags("--listen", viewName+"="+addr)
		outside[n.Client] = addr
	}
	return outside, nil
}

// fillView gives each broker of the route queries an address in the view, and checks that the routes contain it. The
// addresses keep their length, so that the responses with and without the view have the same size.
func fillView(ctx context.Context, o options, s *system) error {
	if s.outside == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, b := range newBrokers(tableSize{routeBrokers, 1}) {
		registered := b.registration.Fields["brokerAddr"]
		outside := strings.Replace(registered, ":10911", ":30911", 1)
		err := harness.Poll(ctx, func() error { // the server may have no leader yet
			set := exec.CommandContext(ctx, o.binary, "view", "set", viewName, registered, outside, "--admin", "http://"+s.admin)
			if out, err := set.CombinedOutput(); err != nil {
				return fmt.Errorf("%w: %s", err, out)
			}
			response, err := rocketmq.Query(ctx, s.outside[s.addrs[0]], rocketmq.RouteOf(topicNames(1)[0]))
			if err != nil {
				return err
			}
			return harness.Contains(response.Body, outside)
		})
		if err != nil {
			return fmt.Errorf("set a view at %s: %w", s.names[0], err)
		}
	}
	return nil
}
