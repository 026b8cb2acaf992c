package fsm

import (
	"bytes"
	"errors"
	"testing"

	"namesrv/fsm/fsmpb"
)

func TestPolicyNeedsLevel2(t *testing.T) {
	if Needs(EncodeSetPolicy("")) != 2 || Needs(EncodeInitWithPolicy(nil, nil, "p", nil)) != 2 || Needs(EncodeInit(nil, nil)) != 1 {
		t.Error("wrong versions")
	}
	for _, m := range []*fsmpb.Command{
		{Kind: &fsmpb.Command_SetPolicy{SetPolicy: &fsmpb.SetPolicy{}}},
		{Kind: &fsmpb.Command_Init{Init: &fsmpb.Init{Policy: "p"}}},
	} {
		if _, err := Decode(encodeCommand(m)); !errors.Is(err, ErrBadCommand) {
			t.Errorf("%v: %v", m, err)
		}
	}
}

func TestPolicyIsInSnapshotsButNotRestored(t *testing.T) {
	f := New()
	f.Apply(1, 0, mustDecode(EncodeInitWithPolicy(nil, nil, "first", nil)))
	var backup bytes.Buffer
	if err := f.State().WriteSnapshot(&backup, Origin{}); err != nil {
		t.Fatal(err)
	}
	saved, _, err := readSnapshot(&backup, snapshotLimits{record: 1 << 20, tables: 1 << 20})
	if err != nil || saved.AccessPolicy() != "first" {
		t.Fatalf("%+v, %v", saved, err)
	}
	f.Apply(2, 0, mustDecode(EncodeSetPolicy("second")))
	f.Apply(3, 0, mustDecode(must(EncodeRestore(saved)).Command))
	if got := f.State().AccessPolicy(); got != "second" {
		t.Errorf("after the restore: %q", got)
	}
	if events := f.State().History().All(); events[1].Title != "an access policy was applied" {
		t.Errorf("%+v", events[1])
	}
}

func TestPolicySummaryNeedsLevel4(t *testing.T) {
	f := New()
	f.Apply(1, 0, mustDecode(AtLevel(EncodeSetPolicy("secret"), 3)))
	summarized := AtLevel(EncodeSetPolicyWithSummary("second", "read for everybody"), 4)
	f.Apply(2, 0, mustDecode(summarized))
	events := f.State().History().All()
	if Needs(summarized) != 4 || events[0].Detail != "none → SHA-256 2bb80d537b1d" || events[1].Detail != "read for everybody" {
		t.Errorf("version %d, events %+v and %+v", Needs(summarized), events[0], events[1])
	}
	early := &fsmpb.Command{Version: 3, Kind: &fsmpb.Command_SetPolicy{SetPolicy: &fsmpb.SetPolicy{Summary: "s"}}}
	if _, err := Decode(marshal(early)); !errors.Is(err, ErrBadCommand) {
		t.Errorf("a summary at version 3: %v", err)
	}
}
