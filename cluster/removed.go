package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/disk"
	"namesrv/cluster/machine"
	"namesrv/internal/loglimit"
	"namesrv/internal/wait"
)

const (
	removalCheck = 500 * time.Millisecond // time between two checks whether the cluster has removed this member
	goAwayTime   = time.Second            // how long a removed member continues to run, so that the program can send its clients to other peers
)

func removedError(id disk.Identity, dir string) error {
	return &Error{Kind: ErrRemoved, Node: id.NodeID, Text: fmt.Sprintf("%s holds member %s, which cluster %s does not have any more", dir, id.MemberID, id.UUID)}
}

// watchMembership finds out if this member was removed.
//
// This member's own log possibly never contains the removal, because the leader stops sending entries to a removed
// member before the removal is committed. Therefore, if no leader answers, this member asks the other members whether
// it was removed.
func (n *Node) watchMembership() {
	t := time.NewTicker(removalCheck)
	defer t.Stop()
	var warnings loglimit.Limit
	for {
		s, changed := n.machine.CurrentState()
		if err := n.storeMembership(s.Conf); err != nil && warnings.Allow("identity") {
			n.log.Warn("the membership of this peer is stored when the disk works again", "error", err)
		}
		if s.Conf.HasRemoved(n.MemberID()) {
			n.endRemoved(s.Conf.Index)
			return
		}
		select {
		case <-n.ctx.Done():
			return
		case <-changed:
			continue
		case <-t.C:
		}
		if raft.ServerID(n.state.Leader()) != "" && !n.health.IsFailing() {
			continue
		}
		n.noticeLostLeader()
		if index := n.confirmRemoval(s.Conf, &warnings); index > 0 {
			n.endRemoved(index)
			return
		}
	}
}

// storeMembership stores in the identity file what the next start must know before it reads the log: that this peer is
// a member, and at which address the others know it.
func (n *Node) storeMembership(conf machine.Configuration) error {
	old := n.dir.Identity()
	address := old.Address
	if self, isMember := conf.Members.Find(old.MemberID); isMember {
		address = string(self.Address)
	}
	lost := old.Lost
	if len(conf.Members) > 1 {
		lost = nil
	}
	if old.Since == conf.MemberSince && old.Address == address && len(lost) == len(old.Lost) {
		return nil
	}
	return n.dir.ChangeIdentity(func(id *disk.Identity) { id.Since, id.Address, id.Lost = conf.MemberSince, address, lost })
}

// endRemoved stops this member after the cluster has removed it. The given log index is that of a Raft configuration
// that no longer contains this member.
func (n *Node) endRemoved(index uint64) {
	n.health.MarkRemoved()
	n.cfg.Removed() // before the disk write, during which clients would get only errors
	if err := n.dir.ChangeIdentity(func(id *disk.Identity) { id.Removed = true }); err != nil {
		n.log.Error("write down that this peer was removed", "error", err)
	}
	n.log.Warn("removed from the cluster: this peer stops", "member", n.MemberID(), "index", index)
	if wait.Sleep(n.ctx, goAwayTime) {
		n.stopper.Fail(removedError(n.dir.Identity(), n.cfg.DataDir))
	}
}

// confirmRemoval asks the other voters for their newest committed Raft configurations. If the configurations of a
// majority do not contain this member, confirmRemoval returns the newest log index of these configurations, and
// otherwise 0. A minority is not enough, because a removed member can never use its data directory again.
func (n *Node) confirmRemoval(conf machine.Configuration, warnings *loglimit.Limit) uint64 {
	if conf.MemberSince == 0 {
		return 0 // this peer is no member yet
	}
	self := n.MemberID()
	others := n.state.Members().Voters().Without(self)
	var removed uint64
	var claimedBy []string
	for i, st := range n.statuses.OfAll(n.ctx, others) {
		if st != nil && st.ConfigurationIndex > conf.MemberSince && !slices.Contains(st.Members, self) {
			removed = max(removed, st.ConfigurationIndex)
			claimedBy = append(claimedBy, string(others[i].ID))
		}
	}
	if len(others) == 0 || len(claimedBy) < others.Majority() {
		if len(claimedBy) > 0 && warnings.Allow("removal") {
			n.log.Warn("a minority claims that this peer was removed: it keeps its data", "claimed_by", strings.Join(claimedBy, ","), "index", removed)
		}
		return 0
	}
	return removed
}
