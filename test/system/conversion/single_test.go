//go:build system || long

package conversion

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestSingleServer promises that a single server gives the same responses after the upgrade, and after another restart.
// The directories of odd seeds have a snapshot, and the logs of seeds 2, 3, 6 and 7 contain a restore.
func TestSingleServer(t *testing.T) {
	t.Parallel()
	for seed := range 8 {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			harness.Parallel(t)
			n, want := prepareSingle(t, fmt.Sprint("seed-", seed))
			for range 2 {
				harness.Start(t, n)
				checkShown(t, want, n)
				n.Kill()
			}
			if count := strings.Count(harness.Log(t, n), "converted the data directory"); count != 1 {
				t.Errorf("the directory was converted %d times", count)
			}
		})
	}
}

// TestOnlyKV promises that a directory without brokers opens, also if release 0.2.0 has continued its log.
func TestOnlyKV(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"only-kv", "continued"} {
		t.Run(name, func(t *testing.T) {
			harness.Parallel(t)
			n, want := prepareSingle(t, name)
			harness.Start(t, n)
			checkShown(t, want, n)
		})
	}
}

// TestConvertedBrokerIsNotForeign promises that a converted broker can go on as before, even from another host than that
// of its address. Its registrations do not give back a write permission that an operator has removed.
func TestConvertedBrokerIsNotForeign(t *testing.T) {
	harness.Parallel(t)
	n, want := prepareSingle(t, "read-only") // has both parts below, without their write permission
	harness.Start(t, n)
	first := rocketmq.Registration{Cluster: "c0", Broker: "b0", Addr: "127.0.9.1:1", Topics: topics[:2]}
	second := first // another part of the same table
	second.Topics = topics[2:4]
	register := func(parts ...rocketmq.Registration) *rocketmq.Conn {
		conn := harness.Dial(t, n.Client)
		for _, r := range parts {
			harness.MustCall(t, conn, r.Frame())
		}
		return conn
	}
	conn := register(first, second, first, second)
	checkShown(t, want, n)

	harness.MustCall(t, conn, &rocketmq.Frame{Code: rocketmq.CodeRegisterTopic, Fields: map[string]string{"topic": "t1"},
		Body: []byte(`{"queueDatas":[{"brokerName":"b0","perm":6,"readQueueNums":3,"writeQueueNums":3}]}`)})
	if got := harness.Queues(t, n, "t1"); got != 3 {
		t.Errorf("the broker has changed a topic to 3 queues, and it has %d", got)
	}

	first.Counter++
	conn = register(first)
	if err := harness.Contains(harness.Query(t, n.Client, rocketmq.RouteOf("t0")).Body, `"perm":6`); err != nil {
		t.Errorf("a new data version: %v", err)
	}
	if response := harness.Query(t, n.Client, rocketmq.RouteOf("t3")); response.Code != rocketmq.Success {
		t.Errorf("a topic of the other part: %+v", response)
	}
	harness.MustCall(t, conn, first.Unregister())
	if response := harness.Query(t, n.Client, rocketmq.RouteOf("t0")); response.Code != rocketmq.TopicNotExist {
		t.Errorf("after the unregistration: %+v", response)
	}
}

// TestKilledConversion promises that the next start finishes a conversion that was killed. strace kills the server when
// it is about to rename a file.
func TestKilledConversion(t *testing.T) {
	t.Parallel()
	harness.NeedProgram(t, "strace", "strace")
	for _, file := range []string{"converting/identity.json", "converted", "format-1/identity.json", "format-1/raft.db", "converted/snapshots", "converted/identity.json"} {
		t.Run(file, func(t *testing.T) {
			harness.Parallel(t)
			n, want := prepareSingle(t, "seed-1")
			script := fmt.Sprintf("#!/bin/sh\nexec strace -f -o /dev/null -P '%s' -e 'inject=/^rename:signal=KILL' '%s' \"$@\"\n", filepath.Join(n.DataDir(), file), harness.Binary(t))
			n.SetBinary(harness.WriteProgram(t, "killer", script))
			harness.Launch(t, n)
			harness.Eventually(t, time.Minute, "the server is killed", func() error {
				select {
				case <-n.Process().Done():
					return nil
				default:
					return os.ErrExist
				}
			})
			if left, _ := filepath.Glob(filepath.Join(n.DataDir(), "convert*")); len(left) != 1 {
				t.Fatalf("the server was not killed during the conversion: %v", left)
			}
			n.SetBinary(harness.Binary(t))
			harness.Start(t, n)
			checkShown(t, want, n)

			// After the rollback in docs/reference/upgrades.md, the directory has format 1 again, with the same data.
			harness.Eventually(t, time.Minute, "the server stores its applied index", func() error {
				_, err := os.Stat(filepath.Join(n.DataDir(), "applied"))
				return err
			})
			n.Kill()
			for _, name := range []string{"identity.json", "raft.db", "snapshots"} {
				path := filepath.Join(n.DataDir(), name)
				if os.RemoveAll(path) != nil || os.Rename(filepath.Join(n.DataDir(), "format-1", name), path) != nil {
					t.Fatalf("%s cannot be put back", name)
				}
			}
			_, survey, _ := harness.Run(t, "recover", "--data-dir", n.DataDir(), "-o", "json")
			harness.CheckWords(t, survey, `"format": 1`)
			harness.Start(t, n)
			checkShown(t, want, n)
		})
	}
}

// TestNewerFormat promises that a directory of a later format is refused with the true reason.
func TestNewerFormat(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1")
	n.Kill()
	file := filepath.Join(n.DataDir(), "identity.json")
	identity, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(strings.Replace(string(identity), `"format": 2`, `"format": 3`, 1)), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	words := []string{"has format 3", "up to 2", "install a newer namesrv"}
	harness.FailsToStart(t, n, words...)
	for _, args := range [][]string{append(n.Args(), "--check"), {"recover", "--data-dir", n.DataDir(), "--yes"}} {
		code, _, stderr := harness.Run(t, args...)
		if harness.CheckWords(t, stderr, words...); code == 0 {
			t.Errorf("%v succeeds", args)
		}
	}
}
