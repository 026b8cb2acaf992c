package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"namesrv/cluster/disk"
	"namesrv/cluster/transport"
	"namesrv/internal/util/hostport"
)

// retireLimit is how long a member waits for its disk before it stops without recording why.
const retireLimit = time.Second

// stopper stops a member that cannot continue.
type stopper struct {
	cfg     *Config
	cancel  context.CancelFunc // ends the context of all components
	dir     *disk.Dir
	network *transport.Network
	once    sync.Once
}

// Fail stops this member and calls Config.Fatal.
func (s *stopper) Fail(err error) {
	s.once.Do(func() {
		s.cancel()
		if !errors.Is(err, ErrRemoved) { // an administrator has removed this member on purpose
			s.cfg.Logger.Error("this member is stopping after a fatal error", "error", s.cfg.explain(err))
		}
		go func() { // Raft may be the caller, and must not wait
			s.network.Stop()
			s.cfg.Fatal(err)
		}()
	})
}

// Retire stops this member permanently, and keeps its data. It returns the error that Config.Fatal gets.
func (s *stopper) Retire(reason Reason, format string, args ...any) error {
	why := &disk.Retirement{Reason: string(reason), Text: fmt.Sprintf(format, args...)}
	err := retiredError(why, s.cfg)
	s.cancel() // no read succeeds from now on
	stored := make(chan error, 1)
	go func() { stored <- s.dir.ChangeIdentity(func(id *disk.Identity) { id.Retired = why }) }()
	select {
	case <-stored: // after a failure, the next start finds the same reason again
	case <-time.After(retireLimit):
	}
	s.Fail(err)
	return err
}

// yieldTo returns the error with which this process gives way to another one that runs as the same member.
//
// If that process is at this directory's stored address, this one is the copy. It retires, because a supervisor would
// otherwise start it during the original's next restart. At any other address, either process may be the stale one, so
// the directory stays usable. All single servers store the same loopback address, which therefore proves nothing.
func (s *stopper) yieldTo(other *DuplicateError) error {
	id := s.dir.Identity()
	addr, _ := hostport.Parse(id.Address)
	if isAnyones := id.Standalone && addr.Loopback(); isAnyones || other.Address != id.Address {
		return other
	}
	return s.Retire(Copied, "it is a copy of the data of member %s, which was found running at %s",
		other.Member, other.Address)
}

func retiredError(why *disk.Retirement, cfg *Config) error {
	return &Error{
		Kind: ErrRetired, Reason: Reason(why.Reason), Node: cfg.NodeID, Address: cfg.Advertise,
		Text: fmt.Sprintf("%s. Nothing in %s was deleted", why.Text, cfg.DataDir),
	}
}
