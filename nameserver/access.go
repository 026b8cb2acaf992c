package nameserver

import (
	"context"

	"namesrv/access"
	"namesrv/fsm"
	"namesrv/nameserver/answer"
	"namesrv/nameserver/store"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// need returns what a request needs from its sender. Service.Processors has one for each request code.
type need func(req *protocol.Command) access.Need

func anyReader(*protocol.Command) access.Need { return access.Need{Role: access.Read} }

func anAdmin(*protocol.Command) access.Need { return access.Need{Role: access.Admin, Change: true} }

// aReadingAdmin is for the settings, which --changes-from lets everybody read.
func aReadingAdmin(*protocol.Command) access.Need { return access.Need{Role: access.Admin} }

func brokerOrAdmin(*protocol.Command) access.Need {
	return access.Need{Role: access.BrokerOrAdmin, Change: true}
}

// theBroker is for requests that name their broker in the header.
func theBroker(req *protocol.Command) access.Need {
	return access.Need{Role: access.Broker, Brokers: []string{req.ExtFields["brokerName"]}, Change: true}
}

// theBrokersOfQueues is for the registration of one topic, which names its brokers in the body.
func theBrokersOfQueues(req *protocol.Command) access.Need {
	queues, _ := protocol.DecodeQueueDatas(req.Body) // the handler refuses a body that cannot be read
	n := access.Need{Role: access.Broker, Change: true}
	for _, q := range queues {
		n.Brokers = append(n.Brokers, q.BrokerName)
	}
	return n
}

// theElector is for elections: a broker may ask for one, but only an administrator may choose the winner.
func theElector(req *protocol.Command) access.Need {
	if req.ExtFields["designateElect"] == "true" {
		return anAdmin(req)
	}
	return theBroker(req)
}

func newVisit(c *remoting.Conn) *access.Visit {
	return &access.Visit{Caller: access.Caller{From: c.IP(), Listener: c.Listener(access.DefaultListener), Certificate: c.Certificate()}}
}

func visitOf(c *remoting.Conn) *access.Visit { return c.Caller.(*access.Visit) }

// guarded returns a processor that runs p only for callers with the needed role.
//
// A peer whose tables have not been current since its start may have an outdated policy, or none. It therefore updates
// the tables before it checks a change.
func (s *Service) guarded(needOf need, p remoting.Processor) remoting.Processor {
	handle, inline, arrived := p.Handle, p.Inline, p.Arrived
	isSure := func(n access.Need) bool { return !n.Change || s.Group.HasBeenCurrent() }
	p.Handle = func(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
		var outdated error
		n := needOf(req)
		if !isSure(n) {
			outdated = s.UpdatePolicy(ctx)
		}
		if err := s.guard.Check(visitOf(c), n, req); err != nil {
			return protocol.NewResponse(protocol.NoPermission, err.Error())
		}
		switch {
		case outdated == nil:
		case req.Code == protocol.RegisterBroker, req.Code == protocol.GetControllerMetadata: // brokers need these answers even without a leader
			ctx = store.WithRecheck(ctx, func() bool { return s.guard.Admits(visitOf(c), n, req) })
		default:
			return answer.RefusalFor(req, answer.FailureOf(outdated))
		}
		return handle(ctx, c, req)
	}
	if inline != nil {
		p.Inline = func(c *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
			if n := needOf(req); !isSure(n) || !s.guard.Allows(visitOf(c), n, req) {
				return nil, false
			}
			return inline(c, req)
		}
	}
	if arrived != nil {
		p.Arrived = func(c *remoting.Conn, req *protocol.Command) {
			if n := needOf(req); isSure(n) && s.guard.Admits(visitOf(c), n, req) {
				arrived(c, req)
			}
		}
	}
	return p
}

// SetPolicy replaces the access policy of the cluster, or removes it if the text is empty. The caller must have checked
// the text.
func (s *Service) SetPolicy(ctx context.Context, text string) error {
	_, err := s.ChangeOrFail(ctx, fsm.EncodeSetPolicy(text), func(state *fsm.State) bool { return state.AccessPolicy() == text })
	return err
}
