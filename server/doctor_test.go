package server

import (
	"context"
	"runtime"
	"testing"
	"time"
	"weak"
)

// TestLastCheckHoldsNoTables promises that deleted data is freed before the next check for problems, and that a
// compaction frees the result of the last one.
func TestLastCheckHoldsNoTables(t *testing.T) {
	p, err := open(newConfig(t, nil))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	done := make(chan error, 1)
	go func() { done <- p.run(ctx) }()
	defer func() { cancel(); <-done }()
	if err := p.node.Formed(ctx); err != nil {
		t.Fatal(err)
	}
	put := func(value string) {
		if err := p.service.PutKV(ctx, "n", "k", value); err != nil {
			t.Fatal(err)
		}
	}
	put("old")
	if _, err := p.doctor.check(ctx); err != nil {
		t.Fatal(err)
	}
	old := weak.Make(p.tables.State().Namespace("n"))
	put("new")
	for old.Value() != nil {
		if runtime.GC(); ctx.Err() != nil {
			t.Fatal("the old tables are still in memory")
		}
	}
	before := p.doctor.last.Load()
	if err := p.compact(); err != nil || p.doctor.last.Load() == before {
		t.Errorf("the compaction has failed, or the doctor keeps names from before it: %v", err)
	}
}
