package nameserver

import (
	"context"
	"slices"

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
func (s *Service) guarded(needOf need, p remoting.Processor) remoting.Processor {
	arrived := p.Arrived
	p.Handle, p.Inline, p.Early = s.guardedHandler(needOf, p.Handle), s.guardedInline(needOf, p.Inline), s.guardedInline(needOf, p.Early)
	if arrived != nil {
		p.Arrived = func(c *remoting.Conn, req *protocol.Command) {
			if n := needOf(req); (s.canCheck(n) || s.FollowsAlone()) && s.guard.Admits(visitOf(c), n, req) {
				arrived(c, req)
			}
		}
	}
	return p
}

func (s *Service) guardedInline(needOf need, inline remoting.Inline) remoting.Inline {
	if inline == nil {
		return nil
	}
	return func(c *remoting.Conn, req *protocol.Command) (*protocol.Command, bool) {
		policy := s.guard.Policy()
		if n := needOf(req); !s.canCheck(n) || !s.guard.Allows(visitOf(c), n, req) {
			return nil, false
		}
		res, done := inline(c, req)
		return res, done && s.guard.Policy() == policy // otherwise, the handler checks the request again
	}
}

// canCheck reports whether a request can be checked without updating the tables first. A peer whose tables have not been
// current since its start may have an outdated policy, or none. Reads do not wait, because they may need no leader.
func (s *Service) canCheck(n access.Need) bool { return !n.Change || s.Group.HasBeenCurrent() }

// answeredAlone are the requests of brokers that a peer checks against its last known policy if it has never had a leader.
var answeredAlone = []protocol.Code{protocol.RegisterBroker, protocol.UnregisterBroker, protocol.RegisterTopicInNamesrv, protocol.BrokerHeartbeat, protocol.GetControllerMetadata}

// guardedHandler returns a handler that refuses callers without the needed role. It checks a read again if the policy has
// changed meanwhile, because the read index that brings the data can also bring a policy that forbids reading it.
func (s *Service) guardedHandler(needOf need, handle remoting.Handler) remoting.Handler {
	return func(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
		var outdated error
		n := needOf(req)
		if !s.canCheck(n) {
			outdated = s.UpdatePolicy(ctx)
		}
		policy := s.guard.Policy()
		if err := s.guard.Check(visitOf(c), n, req); err != nil {
			s.registrations.RecordDenial(c, req)
			return protocol.NewResponse(protocol.NoPermission, err.Error())
		}
		switch {
		case outdated == nil:
		case slices.Contains(answeredAlone, req.Code):
			ctx = store.WithRecheck(ctx, func() bool { return s.guard.Admits(visitOf(c), n, req) })
		default:
			return answer.RefusalFor(req, answer.FailureOf(outdated))
		}
		res := handle(ctx, c, req)
		if !n.Change && s.guard.Policy() != policy {
			if err := s.guard.Check(visitOf(c), n, req); err != nil {
				return protocol.NewResponse(protocol.NoPermission, err.Error())
			}
		}
		return res
	}
}

// SetPolicy replaces the access policy of the cluster, or removes it if the text is empty. The caller must have checked
// the text.
func (s *Service) SetPolicy(ctx context.Context, text string) error {
	_, err := s.ChangeOrFail(ctx, fsm.EncodeSetPolicy(text), func(state *fsm.State) bool { return state.AccessPolicy() == text })
	return err
}
