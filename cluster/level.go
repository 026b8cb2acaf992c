package cluster

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"namesrv/cluster/applier"
	"namesrv/cluster/internal/timing"
	"namesrv/cluster/transport"
	"namesrv/internal/util/loglimit"
	"namesrv/internal/util/wait"
)

// The feature level decides which log entries a cluster can contain. In each handshake, a peer names the newest level
// that its binary knows. Once all members know a higher level than the cluster has, the leader logs that level, and only
// then accepts entries that need it. Peers can therefore be upgraded one after another, and no member ever gets an entry
// that it cannot apply. The level never goes down, because the log can already contain such entries.
//
// Members refuse each other below a minimum level, whatever the level of the cluster. A member that has not connected
// therefore counts as supporting the minimum: either it does, or it gets no entries until it is upgraded. A quorum can
// thus raise the level of an old cluster to the minimum, but no further.

// levelPause is the time between two checks whether all members support a higher feature level.
const levelPause = 250 * time.Millisecond

// featureLevels stores the highest feature level that the binary of each member supports. A binary can only apply log
// entries up to this level.
type featureLevels struct {
	member   string // ID of this member
	own      uint32 // newest feature level that this binary knows
	minimum  uint32 // lowest feature level that another member's binary must know
	applier  *applier.Applier
	log      hclog.Logger
	warnings loglimit.Limit
	tooOld   atomic.Pointer[error] // set if this binary is too old for its cluster
	learned  chan struct{}         // holds an element after a handshake, which may allow a higher level

	mu    sync.Mutex        // guards the field below
	known map[string]uint32 // from each member's last handshake, even if it was below the minimum
}

// clusterLevel returns the feature level of the cluster. The result is too low if this member has not yet applied the
// log entry with the newest level.
func (f *featureLevels) clusterLevel() uint32 { return f.applier.Now().Level }

// knownBy returns the highest feature level that a member's binary supports, and at least the minimum.
func (f *featureLevels) knownBy(id raft.ServerID) uint32 {
	if string(id) == f.member {
		return f.own
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return max(f.known[string(id)], f.minimum)
}

// commonTo returns the highest feature level that the binaries of all the given members support.
func (f *featureLevels) commonTo(all applier.Members) uint32 {
	lowest := f.own
	for _, s := range all {
		lowest = min(lowest, f.knownBy(s.ID))
	}
	return lowest
}

// check returns [ErrTooNew] if a log entry needs a higher feature level than the cluster has, because some members may
// be unable to apply it.
func (f *featureLevels) check(needs uint32, all applier.Members) error {
	level := f.clusterLevel()
	if needs <= level {
		return nil
	}
	var old []string
	for _, s := range all {
		if f.knownBy(s.ID) < needs {
			old = append(old, applier.NodeOf(s.ID))
		}
	}
	advice := ""
	if len(old) > 0 {
		advice = ": install a newer namesrv at " + strings.Join(old, ", ")
	}
	return fmt.Errorf("%w: it needs feature level %d and the group is at %d%s", ErrTooNew, needs, level, advice)
}

// await is like check, but waits if the leader is about to raise the level, as it is just after a bootstrap or an upgrade.
func (f *featureLevels) await(ctx context.Context, needs uint32, state *raftState) error {
	for f.clusterLevel() < needs && f.commonTo(state.Members()) >= needs {
		if !state.IsLeader() || !wait.Sleep(ctx, timing.CommitTimeout) {
			return ErrNoLeader
		}
	}
	return f.check(needs, state.Members())
}

// checkPeer stores which feature level the binary of another member supports. It returns an error if the binary of one
// of the two members is too old for the cluster.
//
// A former member may connect with a binary below the cluster's level, because its own removal can have raised that
// level. It gets no log entries, and has to ask whether it was removed.
func (f *featureLevels) checkPeer(member string, known, cluster uint32, isMember bool) error {
	if err := applier.CheckLevel(cluster, f.own); err != nil {
		if f.tooOld.CompareAndSwap(nil, &err) { // log this only once, because only a restart with a newer binary can help
			f.log.Error("this peer cannot participate in its cluster", "error", err)
		}
		return err
	}
	if err := transport.CheckMinLevel(applier.NodeOf(member), known, f.minimum); err != nil {
		f.record(member, known)
		f.warnings.For(f.log, member).Warn("refused a member", "error", err)
		return err
	}
	if err := applier.CheckLevel(f.clusterLevel(), known); err != nil && isMember {
		return err
	}
	f.record(member, known)
	return nil
}

func (f *featureLevels) record(member string, known uint32) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.known == nil {
		f.known = make(map[string]uint32)
	}
	f.known[member] = max(known, applier.FirstLevel)
	select {
	case f.learned <- struct{}{}:
	default:
	}
}

// refusals explains which of the given members were below the minimum level at their last handshake.
func (f *featureLevels) refusals(all applier.Members) (reasons []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range all {
		known, hasConnected := f.known[string(s.ID)]
		if err := transport.CheckMinLevel(applier.NodeOf(s.ID), known, f.minimum); hasConnected && err != nil {
			reasons = append(reasons, err.Error())
		}
	}
	return reasons
}

// forget drops the levels of former members.
func (f *featureLevels) forget(isGone func(member string) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.known, func(member string, _ uint32) bool { return isGone(member) })
}
