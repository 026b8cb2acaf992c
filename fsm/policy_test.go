package fsm

import (
	"bytes"
	"testing"
)

func TestPolicyIsInSnapshotsButNotRestored(t *testing.T) {
	f := New()
	f.Apply(1, 0, mustDecode(Init(nil, nil, "first", nil)))
	var backup bytes.Buffer
	if err := f.State().WriteSnapshot(&backup, SnapshotOrigin{}); err != nil {
		t.Fatal(err)
	}
	saved, _, err := readSnapshot(&backup, snapshotLimits{record: 1 << 20, tables: 1 << 20})
	if err != nil || saved.AccessPolicy() != "first" {
		t.Fatalf("%+v, %v", saved, err)
	}
	f.Apply(2, 0, mustDecode(SetPolicy("second", "")))
	f.Apply(3, 0, mustDecode(must(NewRestore(saved)).Proposal("")))
	if got := f.State().AccessPolicy(); got != "second" {
		t.Errorf("after the restore: %q", got)
	}
	if events := f.State().History().All(); events[1].Title != "an access policy was applied" {
		t.Errorf("%+v", events[1])
	}
}

func TestPolicySummary(t *testing.T) {
	events := stateAfter(SetPolicy("secret", ""), SetPolicy("second", "read for everybody")).History().All()
	if events[0].Detail != "none → SHA-256 2bb80d537b1d" || events[1].Detail != "read for everybody" {
		t.Errorf("events %+v and %+v", events[0], events[1])
	}
}
