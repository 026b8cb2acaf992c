//go:build system || long

package harness

import (
	"os/exec"
	"sync"
	"testing"
)

func TestProgramRunsWhileOthersStart(t *testing.T) {
	var writers sync.WaitGroup
	for range 16 {
		writers.Go(func() {
			for range 50 {
				if err := exec.Command(WriteProgram(t, "program", "#!/bin/sh\n")).Run(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	writers.Wait()
}
