package controller

import (
	"context"
	"slices"
	"strings"
	"time"

	"namesrv/fsm"
	"namesrv/fsm/elections"
	"namesrv/remoting/protocol"
)

// Brokers can be in later epochs than their record: an operator has set a volume of the name servers back, or an old controller
// still runs after a migration. The brokers are then right. Only if our own master still works as one, and its log is no shorter,
// it stays, in a still later epoch.

// masterSearch is how long the leader waits for the real master to register, once its own has turned out to be a slave.
const masterSearch = 35 * time.Second

// Contradicts reports whether to ignore the registration of a master in a later epoch than its record. Otherwise, the record follows it.
func (h *Handlers) Contradicts(ctx context.Context, r *fsm.Registration) (bool, error) {
	if !h.Store.State().IsElectedElsewhere(r) {
		return false, nil
	}
	state, err := h.Store.Current(ctx) // this peer's tables may not show yet that this controller has elected the broker
	if err != nil || !state.IsElectedElsewhere(r) || !usesThisController(state, r) {
		return false, err
	}
	set, canFollow := state.ElectionGroup(r.Broker), h.Group.FeatureLevel() >= fsm.FollowLevel && r.DataVersion.StateVersion <= elections.MaxForeignEpoch
	candidates := set.Candidates(canFollow || state.Options().EnableElectUncleanMaster)
	at := slices.IndexFunc(candidates, func(m elections.Member) bool { return m.Addr == r.Addr })
	if at < 0 {
		return true, nil
	}
	epoch := int32(r.DataVersion.StateVersion)
	if r.Addr == set.MasterAddr() || !h.isMasterAhead(ctx, state, set, candidates[at]) {
		if canFollow {
			h.follow(ctx, set, candidates[at].ID, epoch)
		}
		return false, nil
	}
	role := askRole(ctx, h.Brokers, set)
	switch {
	case !canFollow || role == "": // without an answer, our master's next registration tells
	case role == slaveRole:
		h.follow(ctx, set, candidates[at].ID, epoch)
	default:
		h.follow(ctx, set, set.Master, epoch+1)
	}
	return role != slaveRole, nil
}

// isMasterAhead reports whether our own master may have messages that a rival lacks. After a restore, no peer has heard a dead one.
func (h *Handlers) isMasterAhead(ctx context.Context, state *fsm.State, set *elections.Set, rival elections.Member) bool {
	known := askAll(ctx, h.Group, []string{set.Name})[0]
	ours, wasHeard := known[set.Master]
	if !wasHeard || epochAsSlave(state, set) != 0 || !ours.Alive && (set.IsInSync(rival.ID) || state.Options().EnableElectUncleanMaster) {
		return false
	}
	master, _ := set.Member(set.Master)
	both := []candidate{{master, ours}, {rival, known[rival.ID]}}
	askLogEnds(ctx, h.Brokers, both)
	return both[0].End.Offset >= both[1].End.Offset
}

// follow ignores errors: each peer of the broker tries the same, and the broker repeats its request.
func (h *Handlers) follow(ctx context.Context, set *elections.Set, master int64, epoch int32) {
	_ = h.propose(ctx, set.Name, followOf(set, master, epoch), func(*elections.Set) bool { return true })
}

func followOf(set *elections.Set, master int64, epoch int32) elections.Follow {
	return elections.Follow{Master: master, MasterEpoch: epoch, SyncEpoch: firstEpoch(time.Now()), BasedOn: set.SyncEpoch}
}

// epochAsSlave returns the epoch in which the master of a record has registered as a slave, or 0 if the record explains its registration.
func epochAsSlave(state *fsm.State, set *elections.Set) int32 {
	l := state.Live(set.Cluster, set.Name, set.MasterAddr())
	if l == nil || l.ID == 0 || set.IsHandingOver() || l.DataVersion.StateVersion < int64(set.MasterEpoch) {
		return 0
	}
	return int32(min(l.DataVersion.StateVersion, elections.MaxForeignEpoch))
}

// forgetMaster lets the broker with the longest log become master, because the real one has not shown up.
func (l *leader) forgetMaster(ctx context.Context, set *elections.Set, epoch int32) {
	l.fail("the elected master runs as a slave, and no other has registered", "broker", set.Name, "master", set.MasterAddr())
	_, _ = l.node.ProposeInTerm(ctx, l.term, fsm.EncodeElectionChange(set.Name, followOf(set, 0, epoch))) // the next scan tries again
}

const slaveRole = "SLAVE"

// askRole returns the setting brokerRole of the master of a record, or "" if it does not tell.
func askRole(ctx context.Context, brokers Brokers, set *elections.Set) string {
	ctx, cancel := context.WithTimeout(ctx, logEndLimit)
	defer cancel()
	config, _ := call(ctx, brokers, set.MasterAddr(), &protocol.Command{Code: protocol.GetBrokerConfig, Version: protocol.Version})
	settings := strings.Split(string(config), "\n")
	for _, setting := range settings {
		if role, found := strings.CutPrefix(setting, "brokerRole="); found && slices.Contains(settings, "brokerName="+set.Name) {
			return role
		}
	}
	return ""
}

// usesThisController reports whether the registering broker, or a registered broker of its group, is a member at this
// controller. If not, the controller's record belongs to earlier brokers with the same name.
func usesThisController(state *fsm.State, r *fsm.Registration) bool {
	set := state.ElectionGroup(r.Broker)
	isVerified := func(a protocol.BrokerAddr) bool { return set.HasVerified(a.Addr) }
	g := state.Broker(r.Broker)
	return set.HasVerified(r.Addr) || g != nil && slices.ContainsFunc(g.Addrs, isVerified)
}
