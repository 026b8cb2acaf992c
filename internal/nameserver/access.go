package nameserver

import (
	"context"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/internal/access"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// needFunc returns what a request needs from its sender. Service.endpoints has one for each request code.
type needFunc func(req *protocol.Command) access.Need

func anyReader(*protocol.Command) access.Need { return access.Need{Role: api.RoleRead} }

func anAdmin(*protocol.Command) access.Need { return access.Need{Role: api.RoleAdmin, Change: true} }

// aReadingAdmin is for the settings, which --changes-from lets everybody read.
func aReadingAdmin(*protocol.Command) access.Need { return access.Need{Role: api.RoleAdmin} }

func brokerOrAdmin(*protocol.Command) access.Need {
	return access.Need{Role: api.RoleBrokerOrAdmin, Change: true}
}

// theBroker is for requests that name their broker in the header.
func theBroker(req *protocol.Command) access.Need {
	return access.Need{Role: api.RoleBroker, Brokers: []string{req.ExtFields["brokerName"]}, Change: true}
}

// theBrokersOfQueues is for the registration of one topic, which names its brokers in the body.
func theBrokersOfQueues(req *protocol.Command) access.Need {
	queues, _ := protocol.DecodeQueueDatas(req.Body) // the handler refuses a body that cannot be read
	n := access.Need{Role: api.RoleBroker, Change: true}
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
	return &access.Visit{From: c.IP(), Listener: c.Listener(access.DefaultListener), Certificate: c.Certificate()}
}

func visitOf(c *remoting.Conn) *access.Visit { return c.Caller.(*access.Visit) }

// recordArrival counts a request as a sign of life of its broker, if the sender has the needed role.
func (s *Service) recordArrival(n access.Need, c *remoting.Conn, req *protocol.Command) {
	if (s.canCheck(n) || s.JournalsWrites()) && s.guard.Admits(visitOf(c), n, req) {
		s.registrations.RecordArrival(c, req)
	}
}

// guardedInline leaves a request to [Service.serve] unless its sender certainly has the needed role.
func (s *Service) guardedInline(needOf needFunc, inline remoting.InlineHandler) remoting.InlineHandler {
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
// current since its start may have a stale policy, or none. Reads do not wait, because they may need no leader.
func (s *Service) canCheck(n access.Need) bool { return !n.Change || s.Raft.HasBeenUpToDate() }

// SetPolicy replaces the access policy of the cluster, or removes it if the text is empty. The caller must have checked
// the text. The history shows the summary.
func (s *Service) SetPolicy(ctx context.Context, text, summary string) error {
	isSet := func(state *fsm.State) bool { return state.AccessPolicy() == text }
	_, err := s.ChangeOrFail(ctx, fsm.SetPolicy(text, summary), isSet)
	return err
}
