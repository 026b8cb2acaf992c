package serve

import (
	"runtime/debug"
	"testing"

	"github.com/hashicorp/go-hclog"
)

// TestMemoryLimit promises that the server sets a memory limit, but not if GOMEMLIMIT is set.
func TestMemoryLimit(t *testing.T) {
	before := debug.SetMemoryLimit(-1)
	t.Cleanup(func() { debug.SetMemoryLimit(before) })
	const own = 123 << 30
	debug.SetMemoryLimit(own) // set the limit, as the Go runtime does at its start if GOMEMLIMIT is set
	t.Setenv("GOMEMLIMIT", "123GiB")
	limitMemory(hclog.NewNullLogger())
	if got := debug.SetMemoryLimit(-1); got != own {
		t.Errorf("with GOMEMLIMIT: %d bytes, want %d", got, own)
	}
	t.Setenv("GOMEMLIMIT", "")
	limitMemory(hclog.NewNullLogger())
	if got := debug.SetMemoryLimit(-1); got < 64<<20 || got >= 1<<50 || got == own {
		t.Errorf("without GOMEMLIMIT: %d bytes, want a share of this machine's memory", got)
	}
}
