package nameserver

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/util/panics"
)

// HandlePeerMessage answers a message that another peer has sent, or that this peer has sent to itself. It is meant for
// cluster.Config.HandlePeerMessage.
func (l *LeaderTasks) HandlePeerMessage(ctx context.Context, from string, payload []byte) (response []byte, err error) {
	if failed := panics.Catch(l.log, "answer a peer", func() { response, err = l.servePeer(ctx, from, payload) }); failed != nil {
		return nil, failed
	}
	return response, err
}

func (l *LeaderTasks) servePeer(ctx context.Context, from string, payload []byte) ([]byte, error) {
	var m peerpb.Message
	if err := proto.Unmarshal(payload, &m); err != nil {
		return nil, err
	}
	switch {
	case m.GetLivenessQuery() != nil:
		return proto.Marshal(l.sessions.brokers.RespondToPeer(ctx, m.GetLivenessQuery()))
	case m.GetJournal() != nil:
		receiver := l.journals.Load()
		if receiver == nil {
			return nil, cluster.ErrNoLeader
		}
		receipt, err := receiver.Receive(ctx, m.GetJournal(), payload)
		if err != nil {
			return nil, err
		}
		return proto.Marshal(receipt)
	case m.GetReportQuery() != nil:
		c, err := l.report()
		if err != nil {
			return nil, err
		}
		return proto.Marshal(c)
	case m.GetAccess() != nil:
		report, err := l.access()
		if err != nil {
			return nil, err
		}
		return proto.Marshal(&peerpb.AccessReport{Report: report})
	case m.GetListClients() != nil:
		return proto.Marshal(l.sessions.clients.List(m.GetListClients()))
	case m.GetListWriters() != nil:
		return proto.Marshal(l.sessions.clients.Writers(m.GetListWriters()))
	case m.GetListUsed() != nil:
		return proto.Marshal(l.sessions.clients.Used(m.GetListUsed()))
	case m.GetDisconnected() != nil:
		l.expirer.Disconnected(m.GetDisconnected().Brokers)
		return nil, nil
	case m.GetSeen() != nil:
		l.expirer.Seen(m.GetSeen().Brokers)
		return nil, nil
	case m.GetSeenMembers() != nil:
		l.sessions.heartbeats.Reported(from, m.GetSeenMembers())
		return nil, nil
	case m.GetGroups() != nil:
		return proto.Marshal(l.sessions.heartbeats.Respond(m.GetGroups()))
	case m.GetSuspects() != nil:
		l.elector.Suspect(m.GetSuspects().Brokers)
		return nil, nil
	case m.GetMark() != nil:
		done, err := l.expirer.Mark(m.GetMark().Broker, m.GetMark().Registered)
		if err != nil {
			return nil, err
		}
		return proto.Marshal(&peerpb.Marked{Done: done})
	}
	return nil, fmt.Errorf("unknown message of %d bytes", len(payload))
}
