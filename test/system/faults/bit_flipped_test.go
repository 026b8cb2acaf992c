//go:build system || long

package faults

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// damageValue changes one bit of a KV value in the log of a stopped peer. Pages that are no longer used can have copies of it.
func damageValue(t *testing.T, n *harness.Node, value string) {
	t.Helper()
	name, flipped := filepath.Join(n.DataDir(), "raft.db"), []byte(value)
	flipped[0] ^= 1
	content, err := os.ReadFile(name)
	if err := errors.Join(err, os.WriteFile(name, bytes.ReplaceAll(content, []byte(value), flipped), 0o600)); err != nil {
		t.Fatal(err)
	}
}

// TestDamagedEntryDoesNotSpread promises that a peer with a damaged entry does not give it to a peer that lacks it, and that
// its advice brings it back.
func TestDamagedEntryDoesNotSpread(t *testing.T) {
	harness.Parallel(t)
	c := harness.StartCluster(t)
	damaged, followers := harness.Leader(t, c)
	lagging, intact := followers[0], followers[1]
	lagging.Stop()
	harness.Put(t, damaged.Client, "key", "the right value")
	damaged.Kill()
	intact.Kill()
	damageValue(t, damaged, "the right value")

	harness.Launch(t, lagging)
	harness.FailsToStart(t, damaged, "damaged", "raft.db", "log entry", "checksum", "cluster join", "--replace")
	harness.Start(t, intact)
	harness.AwaitReady(t, lagging, intact)
	if err := os.RemoveAll(damaged.DataDir()); err != nil {
		t.Fatal(err)
	}
	harness.Launch(t, damaged)
	if _, err := damaged.Process().WaitLine(harness.Context(t, 30*time.Second), "--replace"); err != nil {
		t.Fatal(err)
	}
	harness.MustCommand(t, intact, "cluster", "join", damaged.ID, damaged.Peer, "--replace")
	harness.AwaitReady(t, c.Nodes...)
	for _, n := range c.Nodes {
		if got := harness.KVList(t, n, harness.Namespace)["key"]; got != "the right value" {
			t.Errorf("%s has %q", n.ID, got)
		}
	}
}

// TestSingleServerLeavesOutADamagedEntry promises that a server without peers loses only the change in a damaged entry.
func TestSingleServerLeavesOutADamagedEntry(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "single")
	harness.Put(t, n.Client, "before", "kept")
	harness.Put(t, n.Client, "key", "the right value")
	harness.Put(t, n.Client, "after", "kept")
	n.Stop()
	damageValue(t, n, "the right value")
	harness.FailsToStart(t, n, "damaged", "log entry", "docs/reference/damage.md")
	index := regexp.MustCompile(`log entry (\d+)`).FindStringSubmatch(n.Process().Stderr())[1]

	_, survey, _ := harness.Run(t, "recover", "--data-dir", n.DataDir())
	harness.CheckWords(t, survey, index, "does not match its checksum")
	if code, _, stderr := harness.Run(t, "recover", "--data-dir", n.DataDir(), "--yes"); code == 0 || !strings.Contains(stderr, "checksum") {
		t.Fatalf("without --skip: exit code %d: %s", code, stderr)
	}
	if code, _, stderr := harness.Run(t, "recover", "--data-dir", n.DataDir(), "--skip", index, "--yes"); code != 0 {
		t.Fatal(stderr)
	}
	harness.Start(t, n)
	if got := harness.KVList(t, n, harness.Namespace); !maps.Equal(got, map[string]string{"before": "kept", "after": "kept"}) {
		t.Errorf("the values are %v", got)
	}
}

// TestFlippedBits promises that a server with a wrong bit anywhere in its log or snapshot either has all its values, or ends
// with a message. It has no peers, which could hide a loss.
func TestFlippedBits(t *testing.T) {
	harness.Parallel(t)
	n, want := harness.StartNode(t, "flipped"), map[string]string{}
	for i := range 80 {
		if i == 20 { // a recovery writes a snapshot
			n.Stop()
			if code, _, stderr := harness.Run(t, "recover", "--data-dir", n.DataDir(), "--yes"); code != 0 {
				t.Fatal(stderr)
			}
			harness.Start(t, n)
		}
		key := fmt.Sprint("key", i)
		want[key] = strings.Repeat(key, 10)
		harness.Put(t, n.Client, key, want[key])
	}
	n.Stop()
	intact := filepath.Join(t.TempDir(), "intact")
	if err := os.CopyFS(intact, os.DirFS(n.DataDir())); err != nil {
		t.Fatal(err)
	}
	refused, rounds := 0, harness.ShortOrLong(10, 500)
	for seed := range uint64(rounds) {
		if err := errors.Join(os.RemoveAll(n.DataDir()), os.CopyFS(n.DataDir(), os.DirFS(intact))); err != nil {
			t.Fatal(err)
		}
		flip := flipABit(t, n, rand.New(rand.NewPCG(seed, 1)))
		if n.Start(t.Context()) != nil {
			refused++
			n.Kill()
			if stderr := n.Process().Stderr(); !strings.Contains(harness.LastLine(stderr), "damaged") || strings.Contains(stderr, "goroutine ") {
				t.Fatalf("%s: %s", flip, stderr)
			}
		} else if got := harness.KVList(t, n, harness.Namespace); !maps.Equal(got, want) {
			t.Fatalf("%s: the values are %v", flip, got)
		}
		n.Kill()
	}
	if t.Logf("%d of %d starts were refused", refused, rounds); refused == 0 {
		t.Error("no flip has hit anything")
	}
}

// flipABit damages the log or a file of a snapshot, and says where.
func flipABit(t *testing.T, n *harness.Node, rng *rand.Rand) string {
	t.Helper()
	name := filepath.Join(n.DataDir(), "raft.db")
	if others, _ := filepath.Glob(filepath.Join(n.DataDir(), "snapshots", "*", "*")); rng.IntN(3) == 0 {
		name = others[rng.IntN(len(others))]
	}
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	at, bit := rng.IntN(len(bytes.TrimRight(content, "\x00"))), rng.IntN(8)
	content[at] ^= 1 << bit
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("bit %d of byte %d in %s", bit, at, name)
}
