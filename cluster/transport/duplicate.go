package transport

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"namesrv/cluster/clusterpb"
)

// DuplicateError is returned if another process runs as the same member. One of the two uses a copy of the other's data
// directory. If both voted, the cluster could elect two leaders in the same term.
type DuplicateError struct {
	Member  string
	Address string // HOST:PORT of the other process
}

func (e *DuplicateError) Error() string {
	return fmt.Sprintf("another process is running as member %s at %s: one of the two data directories is a copy",
		e.Member, e.Address)
}

// FindDuplicate looks for another process that runs as this member, for example with a copy of its data directory. It
// connects to each of the given addresses, and reports the first at which such a process responds, or returns nil. It
// must be called before Raft starts.
func (n *Network) FindDuplicate(addrs ...string) *DuplicateError {
	member, _ := n.cfg.Local.Identity()
	found := make([]bool, len(addrs))
	var querying sync.WaitGroup
	for i, addr := range addrs {
		querying.Go(func() {
			process := n.processAt(n.ctx, member, addr)
			found[i] = process != 0 && process != n.process
		})
	}
	querying.Wait()
	if i := slices.Index(found, true); i >= 0 {
		return &DuplicateError{Member: member, Address: addrs[i]}
	}
	return nil
}

// RunsAt reports whether the peer that responds at an address has the given member ID.
func (n *Network) RunsAt(ctx context.Context, member, addr string) bool {
	return n.processAt(ctx, member, addr) != 0
}

// processAt returns the random number of the process that answers at an address. It returns 0 if nobody answers there,
// or if the process belongs to another member.
func (n *Network) processAt(ctx context.Context, member, addr string) uint64 {
	c, who, err := n.dial(ctx, addr, connRequests, "")
	if err != nil {
		return 0
	}
	c.Close()
	if who.member != member {
		return 0
	}
	return who.process
}

// refuseDuplicate returns a [DuplicateError] if two processes have the same member ID, and the sender of the handshake
// is not the one that runs at the member's address in the Raft configuration.
//
// It connects to this address only if there is a sign of a second process: the sender has named another address as its
// own, or this peer still has connections with another process of the member.
func (n *Network) refuseDuplicate(h *clusterpb.Hello) error {
	configured, isMember := n.cfg.Local.Address(h.From)
	others := n.conns.ofOtherProcesses(h.From, h.Process)
	if !isMember || h.Process == 0 || h.Address == configured && len(others) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(n.ctx, n.limits.duplicate)
	defer cancel()
	switch n.processAt(ctx, h.From, configured) {
	case 0, h.Process: // after a reset of its machine, the connections of the old process would stay silent for minutes
		for _, c := range others {
			c.Close()
		}
	default:
		n.log.Warn("two processes are running as the same member: refused the one that is not at the configured address",
			"member", h.From, "refused", h.Address, "configured", configured)
		return &DuplicateError{Member: h.From, Address: configured}
	}
	return nil
}
