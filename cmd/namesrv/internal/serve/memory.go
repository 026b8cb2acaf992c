package serve

import (
	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/hashicorp/go-hclog"
)

// Fractions of the available memory that the server may use. In a container, the rest is mainly for the buffers of
// connections in the kernel. Outside of a container, the server must leave more memory to other programs.
const (
	containerShare = 0.78
	machineShare   = 0.5
)

// limitMemory sets the memory limit of the Go runtime, from which the server derives how many clients may connect. The
// environment variable GOMEMLIMIT has priority. Otherwise, the limit depends on the memory limit of the container or of
// the systemd unit, or else on the memory of the machine.
func limitMemory(log hclog.Logger) {
	available := memlimit.ApplyFallback(memlimit.ApplyRatio(memlimit.FromCgroup, containerShare), memlimit.ApplyRatio(memlimit.FromSystem, machineShare))
	limit, err := memlimit.Set(memlimit.WithProvider(available), memlimit.WithRatio(1))
	log.Debug("memory limit of this process, from GOMEMLIMIT or the available memory", "bytes", limit, "error", err)
}
