//go:build system || long

package faults

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// diskScene is a cluster whose servers have disks of their own, with registered brokers.
type diskScene struct {
	*harness.Cluster
	disks   map[*harness.Node]*harness.Disk
	brokers []rocketmq.Registration
}

func startWithDisks(t *testing.T, servers int) diskScene {
	t.Helper()
	s := diskScene{disks: map[*harness.Node]*harness.Disk{}, brokers: harness.Registrations("disks", 3, brokerTimeout)}
	if servers == 1 {
		s.Cluster = &harness.Cluster{Nodes: []*harness.Node{harness.PrepareNode(t, "n1")}}
	} else {
		s.Cluster = harness.PrepareCluster(t)
	}
	for _, n := range s.Nodes {
		s.disks[n] = harness.MountDisk(t, n, 128)
	}
	harness.StartAll(t, s.Cluster)
	harness.StartFleet(t, s.Cluster, s.brokers, 2*time.Second, s.Clients()...)
	return s
}

// diskFault is a way in which a disk fails. Its function returns another one that repairs the disk.
type diskFault struct {
	name  string
	cause api.Cause // what the server must report
	begin func(*testing.T, diskScene, *harness.Node) (repair func())
}

var (
	fullDisk      = diskFault{"full", api.CauseDiskFull, onDisk((*harness.Disk).Fill)}
	hangingDisk   = diskFault{"hanging", api.CauseDiskHangs, onDisk((*harness.Disk).Freeze)}
	protectedDisk = diskFault{"write-protected", api.CauseDiskFails, onDisk((*harness.Disk).Protect)}
	readOnlyDisk  = diskFault{"read-only", api.CauseDiskReadOnly, onSync("error=EROFS")}
	failingDisk   = diskFault{"failing", api.CauseDiskFails, onSync("error=EIO")}
)

func onDisk(fault func(*harness.Disk) (func() error, error)) func(*testing.T, diskScene, *harness.Node) func() {
	return func(t *testing.T, s diskScene, n *harness.Node) func() {
		undo, err := fault(s.disks[n])
		if err != nil {
			t.Fatal(err)
		}
		return func() {
			if err := undo(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func onSync(fault string) func(*testing.T, diskScene, *harness.Node) func() {
	return func(t *testing.T, _ diskScene, n *harness.Node) func() { return harness.InjectSync(t, n, fault) }
}

// keepWriting stores new keys at each server, because a server notices a fault of its disk only when it writes. The
// values are large, so that the Raft log soon needs more space. The returned function stops the writers, and fails the
// test if one of the given servers lacks an acknowledged key. Unlike harness.Writers, they accept stale routes.
func keepWriting(t *testing.T, at ...*harness.Node) (checkKept func(...*harness.Node)) {
	const namespace = "disks"
	ctx, cancel := context.WithCancel(t.Context())
	var writers sync.WaitGroup
	acked, value := make([][]string, len(at)), fmt.Sprintf("%01000d", 0)
	for i, n := range at {
		writers.Go(func() {
			var pool harness.Pool
			defer pool.Close()
			for ctx.Err() == nil {
				if key := rand.Text(); rocketmq.ErrorOf(pool.Call(ctx, n.Client, rocketmq.PutKV(namespace, key, value))) == nil {
					acked[i] = append(acked[i], key)
				}
				harness.Sleep(t, 50*time.Millisecond)
			}
		})
	}
	stop := func() { cancel(); writers.Wait() }
	t.Cleanup(stop)
	return func(nodes ...*harness.Node) {
		t.Helper()
		stop()
		keys := slices.Concat(acked...)
		t.Logf("%d acknowledged writes", len(keys))
		for _, n := range nodes {
			stored := harness.KVList(t, n, namespace)
			if lost := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return stored[key] == value }); len(lost) > 0 {
				t.Errorf("%s lost %d of %d acknowledged keys: %.300v", n.ID, len(lost), len(keys), lost)
			}
		}
	}
}

// awaitWrites waits until each server has acknowledged a write, at most until the limit has passed since a moment.
func awaitWrites(t *testing.T, since time.Time, limit time.Duration, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		harness.Eventually(t, time.Until(since.Add(limit)), "a write at "+n.ID, func() error {
			_, err := harness.Try(t, n.Client, rocketmq.PutKV(harness.Namespace, "at-"+n.ID, rand.Text()))
			return err
		})
	}
	if took := harness.Since(since); took > limit {
		t.Errorf("the writes took %v, want at most %v", took, limit)
	}
	t.Logf("%d servers have taken a write after %v", len(nodes), harness.Since(since))
}

// awaitCause waits until one of the servers reports that it is isolated for the given cause.
func awaitCause(t *testing.T, want api.Cause, nodes ...*harness.Node) {
	t.Helper()
	harness.Eventually(t, 30*time.Second, "a server reports "+string(want), func() (err error) {
		for _, n := range nodes {
			var status struct {
				Isolated api.Isolation `json:"alone"`
			}
			failure := getAdmin(t, n, "/v1/status", &status)
			if status.Isolated.Cause == want {
				return nil
			}
			err = errors.Join(err, failure, fmt.Errorf("%s: %+v", n.ID, status.Isolated))
		}
		return err
	})
}

// awaitIsolated waits until the servers show that they are isolated: in the gauge, the log and the health checks.
func awaitIsolated(t *testing.T, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		harness.Eventually(t, 30*time.Second, n.ID+" is alone", func() error {
			if isolated, err := n.Metric(t.Context(), "namesrv_alone"); isolated != 1 {
				return errors.Join(err, errors.New("the gauge is not 1"))
			}
			if n.Ready(t.Context()) == nil {
				return errors.New("it is ready")
			}
			return harness.Contains([]byte(n.Process().Stderr()), "this peer is alone")
		})
		if err := getAdmin(t, n, "/livez", nil); err != nil {
			t.Error(err)
		}
	}
}

// awaitBack waits until the servers are ready, and show that they are no longer isolated.
func awaitBack(t *testing.T, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		harness.Eventually(t, 15*time.Second, n.ID+" is no longer alone", func() error {
			if isolated, err := n.Metric(t.Context(), "namesrv_alone"); err != nil || isolated != 0 {
				return errors.Join(err, errors.New("the gauge is not 0"))
			}
			return errors.Join(n.Ready(t.Context()), harness.Contains([]byte(n.Process().Stderr()), "this peer is no longer alone"))
		})
	}
}

// getAdmin requests a path at the HTTP port of a server. It decodes the response unless into is nil.
func getAdmin(t *testing.T, n *harness.Node, path string, into any) error {
	request, err := http.NewRequestWithContext(harness.Context(t, 5*time.Second), http.MethodGet, "http://"+n.Admin+path, nil)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s at %s: %s", path, n.ID, response.Status)
	}
	if into == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(into)
}
