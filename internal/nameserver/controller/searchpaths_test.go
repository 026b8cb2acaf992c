package controller

import (
	"strings"
	"testing"
	"testing/synctest"

	"namesrv/admin/api"
)

func withOldPeer(w *world) {
	w.peers = []api.Member{{Version: "1.10.0"}}
	healthyGroup(w)
}

// TestPathsBeyondTheSearch keeps the faults that take more steps, or more damaged logs, than the search in CI allows.
func TestPathsBeyondTheSearch(t *testing.T) {
	const awaitsM, awaitsS = "shorter-log [127.0.1.1:10911]", "shorter-log [127.0.1.2:10911]"
	for _, tc := range []struct {
		name  string
		begin func(*world)
		steps string
		want  string // part of the last state
	}{
		{"the advice keeps the only broker with messages", healthyGroup,
			"stop M,wait,kill S,new-disk S,start S,wait", "in-sync-down [127.0.1.2:10911]: namesrv controller clean [a 2]"},
		{"a new leader does not send a slave to a dead master", healthyGroup,
			"stop S,wait,append,kill M,start S,change-leader,wait,unmount M,start M,wait", awaitsM},
		{"a slave that once lost a message does not replace an unmounted master", healthyGroup,
			"append,crash S,lose-tail S,wait,append,kill M,unmount M,start M,start S,wait", awaitsM},
		{"a slave that was catching up is awaited", healthyGroup,
			"stop S,wait,append,append,start S,replicate S,kill S,kill M,lose-tail M,lose-tail M,start M,wait", awaitsS},
		{"not beside a peer of 1.10, which would elect it after any loss", withOldPeer,
			"stop S,wait,append,append,start S,replicate S,kill S,kill M", "had map[1:340 2:100]"},
		{"a slave with a new ID is awaited", healthyGroup,
			"stop S,new-disk S,wait,append,start S,replicate S,kill S,kill M,lose-log M,start M,wait", awaitsS},
		{"a master that has registered is heard before its slave wins", healthyGroup,
			"append,early-site-cut,lose-tail S,begin-start M,start S,wait", "master 1, epoch 2"},
		{"an unheard converted slave does not win", stoppedPlainGroup,
			"begin-start M,start-unheard S,wait", "master 1, epoch 1"},
		{"an admin replaces a dead master just after the peers have restarted", healthyGroup,
			"site-cut,begin-start S,elect S,wait", "S=2 runs"},
		{"mqadmin begins no move while the master may be dead", healthyGroup,
			"rack-cut,unmount S,restart-peers,begin-start S,elect S,wait", awaitsM},
		{"a former master's tail is not its successor's log", healthyGroup,
			"killed-writing,wait,append,kill S,unmount S,start S,start M,wait", awaitsS},
		{"a slave that has restarted has no role, although it is routed", healthyGroup,
			"stop S,wait,append,start S,rack-cut,unmount M,start S,start M,wait", awaitsM},
		{"an emptied slave does not win beside a third broker after the master is deleted", healthyGroup,
			"stop T,rack-cut,lose-log S,clean M,start S,start T,wait", awaitsS},
		{"the advice does not elect an emptied master beside a longer log", healthyGroup,
			"stop T,rack-cut,lose-log M,start M,start T,wait", awaitsS + ": namesrv controller clean [a 2]"},
		{"the advice does not give up an unmounted master together with a stopped broker", healthyGroup,
			"kill S,append,kill M,kill T,start S,unmount T,start T,wait", awaitsM + ": namesrv controller clean [a 1]"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				size := 2 + min(1, strings.Count(tc.steps, " T"))
				text := replay(searchCase{begin: tc.begin, size: size, maxLosses: 2}, strings.Split(tc.steps, ","))
				lines := strings.Split(strings.TrimSpace(text), "\n")
				hasFailed := strings.Contains(text, failureMark)
				if hasFailed || !strings.Contains(lines[len(lines)-1], tc.want) {
					t.Errorf("want %q:\n%s", tc.want, text)
				}
			})
		})
	}
}
