//go:build system || long

package conversion

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/systemtest/harness"
)

var recordFlag = flag.Bool("record", false, "record format 1 in testdata")

// recorder runs peers of format 1 in one folder. Their peer addresses have an IP address that no other test uses.
type recorder struct {
	*testing.T
	dir   string
	nodes []*harness.Node
}

func (r *recorder) prepare(flags ...string) *harness.Node {
	n, err := harness.NewNode(harness.ReleaseBinary(r.T, harness.Format1), fmt.Sprint("n", len(r.nodes)+1), r.dir, flags...)
	if err != nil {
		r.Fatal(err)
	}
	n.Peer = strings.Replace(n.Peer, "127.0.0.1", "127.0.28.1", 1)
	harness.CleanUp(r.T, n)
	r.nodes = append(r.nodes, n)
	return n
}

func (r *recorder) start() *harness.Node {
	n := r.prepare()
	harness.Start(r.T, n)
	return n
}

func (r *recorder) write(name string, value any) {
	text, err := json.MarshalIndent(value, "", "  ")
	if err == nil {
		err = os.WriteFile(filepath.Join(r.dir, name), text, 0o644)
	}
	if err != nil {
		r.Fatal(err)
	}
}

func (r *recorder) killUnderWrites() {
	c := &harness.Cluster{Nodes: r.nodes}
	harness.AwaitVoters(r.T, c.Nodes[0], c.Nodes...)
	harness.AwaitReady(r.T, c.Nodes...)
	newWorkload(7).run(r.T, c.Nodes[1], 100)
	r.write("responses.json", shown(r.T, c.Nodes[0]))
	var mu sync.Mutex
	var acknowledged []string
	var writers sync.WaitGroup
	for i := range 12 {
		conn := harness.Dial(r.T, c.Nodes[i%3].Client)
		writers.Go(func() {
			for j := 0; ; j++ {
				key := fmt.Sprint(i, "-", j)
				if rocketmq.ErrorOf(conn.Call(r.Context(), rocketmq.PutKV("acknowledged", key, key))) != nil {
					return
				}
				mu.Lock()
				acknowledged = append(acknowledged, key)
				mu.Unlock()
			}
		})
	}
	harness.Eventually(r.T, time.Minute, "writes", func() error {
		mu.Lock()
		defer mu.Unlock()
		if len(acknowledged) < 500 {
			return os.ErrNotExist
		}
		return nil
	})
	c.Kill()
	writers.Wait()
	r.write("acknowledged.json", acknowledged)
}

func TestRecord(t *testing.T) {
	if !*recordFlag {
		t.Skip("needs -record")
	}
	cases := map[string]func(*recorder){
		"only-kv": func(r *recorder) {
			n := r.start()
			harness.MustCall(r.T, harness.Dial(r.T, n.Client), rocketmq.PutKV("ns0", "first", "1"))
			harness.Put(r.T, n.Client, "before", "kept")
			r.write("responses.json", shown(r.T, n))
		},
		"continued": func(r *recorder) {
			n := r.start()
			harness.MustCall(r.T, harness.Dial(r.T, n.Client), rocketmq.PutKV("ns0", "first", "1"))
			n.Kill()
			n.SetBinary(harness.ReleaseBinary(r.T, harness.Format2))
			harness.Start(r.T, n)
			newWorkload(1).run(r.T, n, 50)
			r.write("responses.json", shown(r.T, n))
		},
		"read-only": func(r *recorder) {
			n := r.start()
			conn := harness.Dial(r.T, n.Client)
			for _, part := range [][]string{topics[:2], topics[2:4]} {
				b := rocketmq.Registration{Cluster: "c0", Broker: "b0", Addr: "127.0.9.1:1", Topics: part}
				harness.MustCall(r.T, conn, b.Frame())
			}
			harness.MustCall(r.T, conn, &rocketmq.Frame{Code: rocketmq.CodeWipeWrite, Fields: map[string]string{"brokerName": "b0"}})
			r.write("responses.json", shown(r.T, n))
		},
		"backup": func(r *recorder) {
			n := r.start()
			registerLarge(r.T, n)
			newWorkload(5).run(r.T, n, 150)
			runOld(r.T, "snapshot", "save", filepath.Join(r.dir, "backup"), "--admin", "http://"+n.Admin)
			r.write("responses.json", shown(r.T, n))
			r.nodes = nil
		},
		"three-log": func(r *recorder) {
			peers := []string{r.prepare().Peer, r.prepare().Peer, r.prepare().Peer}
			for _, n := range r.nodes {
				n.AddFlags("--bootstrap-expect", "3", "--join", strings.Join(peers, ","))
			}
			harness.StartAll(r.T, &harness.Cluster{Nodes: r.nodes})
			r.killUnderWrites()
		},
		"three-snapshot": func(r *recorder) {
			first := r.start()
			registerLarge(r.T, first)
			snapshotOld(r.T, first)
			for range 2 {
				n := r.prepare("--bootstrap-expect", "0")
				harness.Launch(r.T, n)
				harness.Eventually(r.T, time.Minute, "the start", func() error {
					_, err := n.Scrape(r.Context())
					return err
				})
				runOld(r.T, "cluster", "join", n.ID, n.Peer, "--admin", "http://"+first.Admin)
			}
			r.killUnderWrites()
		},
	}
	for seed := range 8 {
		cases["seed-"+strconv.Itoa(seed)] = func(r *recorder) {
			t, n, w, backup := r.T, r.start(), newWorkload(uint64(seed)), filepath.Join(r.TempDir(), "backup")
			registerLarge(t, n)
			w.run(t, n, 100)
			runOld(t, "snapshot", "save", backup, "--admin", "http://"+n.Admin)
			w.run(t, n, 30)
			if seed&1 != 0 {
				snapshotOld(t, n)
			}
			if seed&2 != 0 {
				runOld(t, "snapshot", "restore", backup, "--force", "--admin", "http://"+n.Admin)
			}
			w.run(t, n, 30)
			r.write("responses.json", shown(t, n))
		}
	}
	for name, play := range cases {
		t.Run(name, func(t *testing.T) {
			harness.Parallel(t)
			r := &recorder{T: t, dir: t.TempDir()}
			play(r)
			args := []string{"-czf", "testdata/" + name + ".tgz", "-C", r.dir, "--owner=0", "--group=0", "--numeric-owner"}
			for _, n := range r.nodes {
				n.Kill()
				args = append(args, n.ID+"/data")
			}
			for _, file := range []string{"responses.json", "acknowledged.json", "backup"} {
				if _, err := os.Stat(filepath.Join(r.dir, file)); err == nil {
					args = append(args, file)
				}
			}
			if out, err := exec.Command("tar", args...).CombinedOutput(); err != nil {
				t.Fatalf("tar: %v: %s", err, out)
			}
		})
	}
}
