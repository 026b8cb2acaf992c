package findings

import (
	"testing"
	"time"

	"namesrv/admin/api"
)

func TestFullDisks(t *testing.T) {
	disk := func(free, size uint64) Input {
		p := peers("n1")
		p[0].DiskFree, p[0].DiskSize = free, size
		return Input{Peers: p}
	}
	testRule(t, fullDisks, []ruleTest{
		{"unknown", disk(0, 0), nil},
		{"a tenth of a small disk", disk(100<<20, 1000<<20), nil},
		{"less than a tenth", disk(99<<20, 1000<<20), []string{"The disk of peer n1 is nearly full: 99 MiB are free"}},
		{"little of a large disk", disk(6<<30, 1000<<30), nil},
		{"very little of a large disk", disk(4<<30, 1000<<30), []string{"The disk of peer n1 is nearly full: 4096 MiB are free"}},
	})
}

func TestSlowDisks(t *testing.T) {
	disk := func(write time.Duration, isolated *api.Isolation) Input {
		p := peers("n1", "n2")
		p[1].WriteTime, p[1].Isolation = write, isolated
		return Input{Peers: p}
	}
	testRule(t, slowDisks, []ruleTest{
		{"unknown", disk(0, nil), nil},
		{"busy", disk(200*time.Millisecond, nil), nil},
		{"slow", disk(403*time.Millisecond, nil), []string{"The disk of peer n2 is slow: a write takes 400ms"}},
		{"slow and behind", disk(4*time.Second, &api.Isolation{Cause: api.CauseBehind}), []string{"The disk of peer n2 is slow: a write takes 4s"}},
		{"suspended", disk(4*time.Second, &api.Isolation{Cause: api.CauseDiskHangs}), nil},
	})
}
