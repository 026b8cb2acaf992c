package cluster

import (
	"context"
	"io"

	"github.com/hashicorp/raft"

	"namesrv/cluster/peer"
)

// inbox is the transport that Raft uses. It adds what depends on the applied index to the messages of other members.
type inbox struct {
	*peer.Transport
	messages chan raft.RPC
}

// Consumer implements raft.Transport.
func (b *inbox) Consumer() <-chan raft.RPC { return b.messages }

// ask passes a request to Raft and returns the response, or nil if ctx ends first.
func (b *inbox) ask(ctx context.Context, request any) any {
	answer := make(chan raft.RPCResponse, 1)
	b.deliver(ctx, raft.RPC{Command: request, RespChan: answer})
	select {
	case a := <-answer:
		return a.Response
	case <-ctx.Done():
		return nil
	}
}

func (b *inbox) deliver(ctx context.Context, rpc raft.RPC) {
	select {
	case b.messages <- rpc:
	case <-ctx.Done():
	}
}

// runInbox passes messages to Raft until this member stops: first the stored applied index, then those of the transport.
//
// A leader that has missed the answers of this member can send a snapshot that is older than the applied state.
// Installing it would take the state back, and after a refusal the leader would send it again and again. This member
// has all entries of such a snapshot, so runInbox confirms it without Raft. The leader then continues with its log.
func (n *Node) runInbox(rt *raftParts) {
	n.replay(rt)
	for {
		select {
		case rpc := <-rt.transport.Consumer():
			if snapshot, ok := rpc.Command.(*raft.InstallSnapshotRequest); ok && snapshot.LastLogIndex < n.machine.applied.get() {
				n.wg.Go(func() { // heartbeats must reach Raft during the transfer
					_, err := io.Copy(io.Discard, rpc.Reader)
					rpc.Respond(&raft.InstallSnapshotResponse{Term: rt.raft.CurrentTerm(), Success: err == nil}, err)
				})
				continue
			}
			rt.inbox.deliver(n.ctx, rpc)
		case <-n.ctx.Done():
			return
		}
	}
}
