package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"namesrv/admin/client"
)

const flagUnused = "unused"

// parsePeriod parses a duration, such as 12h, or a number of days, such as 7d.
func parsePeriod(text string) (time.Duration, error) {
	period, err := time.ParseDuration(text)
	if number, days := strings.CutSuffix(text, "d"); days {
		var count uint64
		count, err = strconv.ParseUint(number, 10, 16)
		period = time.Duration(count) * 24 * time.Hour
	}
	if err != nil || period <= 0 {
		return 0, fmt.Errorf("%q is not a period; use 12h or 7d, for example", text)
	}
	return period, nil
}

// unusedTopics returns the topics that users have created, but for whose routes no client has asked within the given
// period. It returns an error if a peer has not watched its clients for the whole period.
func unusedTopics(ctx context.Context, client *client.Client, period time.Duration) ([]string, error) {
	unused, err := client.UnusedTopics(ctx, period)
	if err != nil {
		return nil, err
	}
	if len(unused.Unsure) > 0 {
		p := unused.Unsure[0]
		if p.WatchedMS == 0 {
			return nil, fmt.Errorf("%s did not answer, so nobody knows which topics are unused", p.Peer)
		}
		return nil, fmt.Errorf("%s has watched its clients only for %s, so nobody knows which topics are unused: choose a shorter period", p.Peer, formatAge(p.WatchedMS))
	}
	users, err := userTopics(client, ctx)
	return slices.DeleteFunc(users, func(topic string) bool {
		_, found := slices.BinarySearch(unused.Topics, topic)
		return !found
	}), err
}
