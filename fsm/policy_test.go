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
