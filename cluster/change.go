package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/peer"
	"namesrv/internal/membership"
	"namesrv/internal/wait"
)

// changeRequest asks the leader to change the members or to hand over the leadership. Peers send it to the leader as
// JSON. Exactly one of Join, Remove, Promote, Demote and Transfer is set.
type changeRequest struct {
	Join     *membership.JoinRequest
	Remove   string  // node ID or member ID of the member to remove
	Force    bool    // remove the member even if a majority of the remaining voters cannot be reached
	Promote  string  // node ID or member ID of the member that is to get a vote
	Demote   string  // node ID or member ID of the member that is to become a replica
	Transfer *string // node ID or member ID of the next leader; "" = the voter with the longest log
}

// Join makes a new peer a member, or gives a member a new address. It returns when the peer is a member.
// Unless it is a replica, the peer gets its vote later, when it has caught up with the leader. [Node.Members] shows
// whether it has a vote. Join never changes the role of a member.
func (n *Node) Join(ctx context.Context, req membership.JoinRequest) (membership.Change, error) {
	if req.Replica {
		return n.requestRole(ctx, changeRequest{Join: &req})
	}
	return n.requestChange(ctx, changeRequest{Join: &req})
}

// Remove removes a member from the cluster. The given ID is the name that the operator gave the member (its node ID),
// or its ID in the Raft configuration (its member ID). Unless force is set, Remove refuses to remove a voter if a
// majority of the remaining voters cannot be reached. It never removes the last voter. If the leader itself is to be
// removed, it first hands over its leadership.
func (n *Node) Remove(ctx context.Context, id string, force bool) (membership.Change, error) {
	return n.requestChange(ctx, changeRequest{Remove: id, Force: force})
}

// Transfer hands over the leadership to a voter. The given ID is the name that the operator gave the voter (its node
// ID), or its ID in the Raft configuration (its member ID). If the ID is empty, the voter with the longest log becomes
// the leader.
func (n *Node) Transfer(ctx context.Context, id string) (membership.Change, error) {
	return n.requestChange(ctx, changeRequest{Transfer: &id})
}

// requestChange asks the leader to change the members or to hand over the leadership. It tries again if the asked peer
// is not the leader, or if the members changed while the leader was checking the request. In both cases, the first
// request has changed nothing.
func (n *Node) requestChange(ctx context.Context, req changeRequest) (membership.Change, error) {
	for {
		if n.health.IsRemoved() {
			return membership.Change{}, ErrRemoved
		}
		res, err := n.requestChangeOnce(ctx, req)
		var refused *Error
		membersChanged := errors.As(err, &refused) && refused.Reason == MembersChanged
		if !membersChanged && !errors.Is(err, ErrNoLeader) {
			return res, err
		}
		if !wait.Sleep(ctx, 250*time.Millisecond) || n.IsAlone() {
			return membership.Change{}, err
		}
	}
}

func (n *Node) requestChangeOnce(ctx context.Context, req changeRequest) (res membership.Change, err error) {
	if n.IsLeader() {
		return n.changeAsLeader(ctx, req)
	}
	raw, err := json.Marshal(req)
	if err != nil {
		return membership.Change{}, err
	}
	r, err := n.peers.CallLeader(ctx, peer.KindChange, raw)
	if err == nil {
		err = rpc.ErrorIn(r)
	}
	if err == nil {
		err = json.Unmarshal(r.Payload, &res)
	}
	return res, err
}

// serveChange handles a request from another member to change the members or the leader. It returns an error if this
// member is not the leader.
func (n *Node) serveChange(ctx context.Context, req peer.Request) peer.Response {
	var in changeRequest
	err := json.Unmarshal(req.Payload, &in)
	var raw []byte
	if err == nil {
		var res membership.Change
		if res, err = n.changeAsLeader(ctx, in); err == nil {
			raw, err = json.Marshal(res)
		}
	}
	if err != nil {
		return rpc.Failure(err, peer.StatusUnknown)
	}
	return peer.Response{Payload: raw}
}

// changeAsLeader changes the members or hands over the leadership. If two calls change the members at the same time,
// one of them fails, because it was checked against an outdated Raft configuration.
func (n *Node) changeAsLeader(ctx context.Context, req changeRequest) (membership.Change, error) {
	switch {
	case !n.IsLeader():
		return membership.Change{}, ErrNoLeader
	case req.Join != nil:
		return n.join(ctx, *req.Join)
	case req.Remove != "":
		return n.remove(ctx, req.Remove, req.Force)
	case req.Promote != "":
		return n.promoteReplica(ctx, req.Promote)
	case req.Demote != "":
		return n.demote(ctx, req.Demote)
	case req.Transfer != nil:
		return n.transferTo(ctx, *req.Transfer)
	}
	return membership.Change{}, errs.Refusal("", "the leader does not know this change: is it of an older version?")
}

// transferTo runs at the leader, and hands over the leadership to a voter. The given ID is the node ID or the member ID
// of the voter. If it is empty, transferTo chooses one.
func (n *Node) transferTo(ctx context.Context, id string) (membership.Change, error) {
	var target raft.Server
	var err error
	if id == "" {
		target, err = n.failover.Transfer.Successor(ctx)
	} else {
		target, err = findByID(n.machine.Now().Conf.Members, id)
	}
	if err != nil {
		return membership.Change{}, err
	}
	res := membership.Change{Member: string(target.ID), ID: nodeOf(string(target.ID)), Outcome: membership.OutcomeLeads}
	switch {
	case res.Member == n.MemberID():
		res.Outcome = membership.OutcomeLedBefore
		return res, nil
	case n.machine.Now().IsReplica(target):
		return res, errs.Peer{Node: res.ID, Address: string(target.Address)}.Refusal(IsReplica, "%s is a replica", res.ID)
	case target.Suffrage != raft.Voter:
		return res, errs.Peer{Node: res.ID, Address: string(target.Address)}.Refusal(NotVoter, "%s has no vote yet", res.ID)
	}
	return res, n.failover.Transfer.To(ctx, target)
}
