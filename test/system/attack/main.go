package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// responseTimeout is the time limit for one response.
const responseTimeout = 30 * time.Second

// attacks contains the attacks by name. Each is run against one server after the other.
var attacks = map[string]func(server string) error{
	"registrations": sendHostile,
	"readers":       neverRead,
	"connections":   openConnections,
	"overwrite":     overwriteKey,
	"fill":          fillTables,
}

func main() {
	if len(os.Args) < 3 || attacks[os.Args[1]] == nil {
		fmt.Fprintf(os.Stderr, "usage: attack %s HOST:PORT ...\n", strings.Join(slices.Sorted(maps.Keys(attacks)), "|"))
		os.Exit(2)
	}
	for _, server := range os.Args[2:] {
		if err := attacks[os.Args[1]](server); err != nil {
			fmt.Fprintf(os.Stderr, "attack: %s: %s: %v\n", os.Args[1], server, err)
			os.Exit(1)
		}
	}
}

// query sends a request over a new connection.
func query(server string, request *rocketmq.Frame) (*rocketmq.Frame, error) {
	ctx, cancel := context.WithTimeout(context.Background(), responseTimeout)
	defer cancel()
	return rocketmq.Query(ctx, server, request)
}

// insist repeats a request until it succeeds or its remark contains refusal, which may be empty. A server with one
// processor can be busy, or lose its leader, for a moment.
func insist(server string, request *rocketmq.Frame, refusal string) (refused bool, err error) {
	for end := time.Now().Add(2 * responseTimeout); ; time.Sleep(100 * time.Millisecond) {
		response, err := query(server, request)
		if err == nil && refusal != "" && strings.Contains(response.Remark, refusal) {
			return true, nil
		}
		if err = rocketmq.ErrorOf(response, err); err == nil || time.Now().After(end) {
			return false, err
		}
	}
}

// serves returns an error unless a server answers a new client.
func serves(server string) error {
	if _, err := insist(server, rocketmq.ClusterInfo(), ""); err != nil {
		return fmt.Errorf("another client: %w", err)
	}
	return nil
}
