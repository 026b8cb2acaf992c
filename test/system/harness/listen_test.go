//go:build system || long

package harness

import (
	"os/exec"
	"sync"
	"testing"

	"namesrv/internal/testutil/rocketmq"
)

func TestListenAgainWhileProcessesStart(t *testing.T) {
	addr, err := rocketmq.FreeAddr()
	if err != nil {
		t.Fatal(err)
	}
	var starting sync.WaitGroup
	t.Cleanup(starting.Wait)
	starting.Go(func() {
		for t.Context().Err() == nil {
			_ = exec.Command("true").Run()
		}
	})
	for range 1000 {
		Listen(t, addr).Close() // fails the test unless the port becomes free
	}
}
