package reads

import (
	"context"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/transport"
	"namesrv/internal/util/fanout"
)

// Serve responds to a follower that asks for a read index. It fails unless this peer is the leader.
func (r *Reader) Serve(ctx context.Context, req transport.Request) transport.Response {
	var in clusterpb.ReadIndexRequest
	if err := proto.Unmarshal(req.Payload, &in); err != nil {
		return rpc.Failure(err, transport.StatusError)
	}
	res, err := r.confirm(ctx, req.From, &in)
	if err != nil {
		return rpc.Failure(err, transport.StatusNoLeader)
	}
	return rpc.Success(res)
}

// confirm returns a read index that covers everything that was committed on any peer before the member asked for it. If a
// majority of the voters is still in this leader's term, no newer leader had committed anything at that time.
//
// raft.VerifyLeader is not enough: it also counts responses to earlier requests, and responses of non-voters.
func (r *Reader) confirm(ctx context.Context, member string, req *clusterpb.ReadIndexRequest) (*clusterpb.ReadIndexReply, error) {
	term := r.Raft.ReadyTerm() // a new leader knows the commit index only after it has applied an entry of its own term
	if term == 0 {
		return nil, errs.ErrNoLeader
	}
	hasLease := req.WantsLease && r.Leases.Grant(member)
	index := r.Raft.CommitIndex() // after the grant, which holds back further writes
	if !r.isMajorityIn(ctx, term, member, req.Term) || r.Raft.ReadyTerm() != term {
		return nil, errs.ErrNoLeader
	}
	res := &clusterpb.ReadIndexReply{Index: index, Term: term, HasLease: hasLease}
	if len(req.Renew) > 0 {
		res.NotRenewed = r.Renew(req.Renew)
	}
	return res, nil
}

// isMajorityIn reports whether a majority of the voters is still in this leader's term. It does not ask the member that
// wants the read index, because its request already contained its term.
func (r *Reader) isMajorityIn(ctx context.Context, term uint64, member string, memberTerm uint64) bool {
	voters := r.Raft.Members().Voters()
	others := voters.Without(r.Self)
	if memberTerm == term {
		others = others.Without(member)
	}
	alreadyAgree := len(voters) - len(others) // this leader, and usually the member that asks
	return fanout.Quorum(ctx, others, voters.Majority()-alreadyAgree, func(ctx context.Context, s raft.Server) bool {
		return r.Peers.TermOf(ctx, s) == term
	})
}
