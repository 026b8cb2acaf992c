package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/fsm"
)

// manyOrders returns a kvConfig.json with order configurations for the topics t000 to t299.
func manyOrders(t *testing.T) string {
	orders := make(map[string]string)
	for i := range 300 {
		orders[fmt.Sprintf("t%03d", i)] = "broker-a:4"
	}
	text, err := json.Marshal(map[string]any{"configTable": map[string]any{fsm.OrderNamespace: orders}})
	if err != nil {
		t.Fatal(err)
	}
	return writeFile(t, string(text))
}

func TestImportInBatches(t *testing.T) {
	p := servePeer(t, "")
	p.kv = map[string]map[string]string{}
	op := api.Operation{Action: api.ActionSetOrder, Name: "t250", Value: "broker-a:4"}
	p.moves = map[api.Operation]api.KeyMoves{op: {Ordered: []string{"t250"}}}
	args := []string{"kv", "import", manyOrders(t), "--timeout", "1m"}
	if got := runProgram(t, args...); got.code == 0 || !strings.Contains(got.stderr, "t250") || len(p.kv) > 0 {
		t.Fatalf("without confirmation: %+v, %d namespaces", got, len(p.kv))
	}

	p.moves, p.refusedKey = nil, "t200"
	const storedAtError = 2*api.MaxKVBatch - 1 // a batch continues after a refused key
	count := fmt.Sprintf("%d of 300 keys are stored", storedAtError)
	runProgram(t, args...).oneLine(t, cliutil.ExitFailed, count, `key "t200"`, "the tables are full")
	if n := len(p.kv[fsm.OrderNamespace]); n != storedAtError {
		t.Errorf("%d keys are stored, want %d", n, storedAtError)
	}

	p.refusedKey = ""
	if got := runProgram(t, args...); got.code != 0 || got.stderr != "" || len(p.kv[fsm.OrderNamespace]) != 300 {
		t.Errorf("%+v, %d keys", got, len(p.kv[fsm.OrderNamespace]))
	}
}

func TestLargeEntriesAreSentAlone(t *testing.T) {
	small, large := api.KV{Key: "k"}, api.KV{Value: strings.Repeat("v", maxBatchBytes+1)}
	for want, entries := range map[int][]api.KV{1: {large, small}, 2: {small, small, large}} {
		if got := len(nextBatch(entries)); got != want {
			t.Errorf("a batch of %d entries, want %d", got, want)
		}
	}
}
