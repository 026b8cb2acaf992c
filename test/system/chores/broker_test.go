//go:build system || long

package chores

import (
	"encoding/json"
	"flag"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/remoting/protocol"
	"namesrv/test/system/harness"
)

var brokersFlag = flag.String("brokers", string(rocketmq.Default), "RocketMQ release of the brokers")

// broker keeps its store and its address when it restarts. Changes to config take effect at the next start.
type broker struct {
	*rocketmq.Broker
	config rocketmq.BrokerConfig
}

func (b *broker) start(t *testing.T) {
	t.Helper()
	started, err := rocketmq.StartBroker(harness.Context(t, 3*time.Minute), b.config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(started.Kill)
	b.Broker, b.config.Port = started, int(netip.MustParseAddrPort(started.Addr).Port())
}

// set adds settings, which override earlier ones.
func (b *broker) set(settings ...string) {
	b.config.Properties = slices.Concat(b.config.Properties, settings)
}

func (b *broker) freeze(t *testing.T) {
	t.Helper()
	if err := b.Signal(process.SIGSTOP); err != nil {
		t.Fatal(err)
	}
}

// logEnd returns the commitLogMaxOffset of "mqadmin brokerStatus".
func (b *broker) logEnd(t *testing.T) int64 {
	t.Helper()
	response, err := harness.Try(t, b.Addr, &rocketmq.Frame{Code: int(protocol.GetBrokerRuntimeInfo)})
	if err != nil {
		t.Fatal(err)
	}
	var status struct {
		Table struct {
			End int64 `json:"commitLogMaxOffset,string"`
		}
	}
	if err := json.Unmarshal(response.Body, &status); err != nil {
		t.Fatal(err)
	}
	return status.Table.End
}

// delete removes files from the store of a stopped broker, or without names, the whole store.
func (b *broker) delete(t *testing.T, names ...string) {
	t.Helper()
	if len(names) == 0 {
		names = []string{""}
	}
	for _, name := range names {
		if err := os.RemoveAll(filepath.Join(b.config.Dir, "store", name)); err != nil {
			t.Fatal(err)
		}
	}
}

// loseLogFrom zeroes the log of a killed broker from an offset on, as if these pages had not reached the disk.
func (b *broker) loseLogFrom(t *testing.T, offset int64) {
	t.Helper()
	path := filepath.Join(b.config.Dir, "store", "commitlog", "00000000000000000000")
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int64{offset, info.Size()} {
		if err := os.Truncate(path, size); err != nil {
			t.Fatal(err)
		}
	}
}
