package discovery

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/transport"
	"namesrv/internal/util/fanout"
	"namesrv/internal/util/hostport"
	"namesrv/internal/util/loglimit"
	"namesrv/internal/util/wait"
)

const (
	verifyInterval = time.Minute
	retryInterval  = 2 * time.Second  // after a check that has failed, or in which no member has responded
	lateDNS        = 45 * time.Second // Kubernetes caches the former address of a pod for 30 s
	reportLifetime = 15 * time.Second // of another member's problem, unless that member repeats it
)

// AddressVerifier checks that the other members reach this one at its advertised address, and does the same for them.
//
// The member whose address is in question asks for the check and judges the results. A member that is stopped or
// partitioned therefore never gets a problem, and one that nobody can connect to still tells the others why.
type AddressVerifier struct {
	*dependencies
	warnings loglimit.Limit

	mu       sync.Mutex                 // guards the field below
	problems map[string]reportedProblem // by member ID
}

type reportedProblem struct {
	text string
	at   time.Time
}

// addressCheck is the outcome of one round.
type addressCheck struct {
	hasResponses bool   // another member has responded, even if its release cannot check addresses
	isVerified   bool   // another member has reached this process at the advertised address
	failure      string // "" unless the results point to the address rather than to the network
}

// Problems implements cluster.Node.AddressProblems.
func (v *AddressVerifier) Problems() map[string]string {
	v.mu.Lock()
	defer v.mu.Unlock()
	byNode := make(map[string]string)
	for member, p := range v.problems {
		if time.Since(p.at) < reportLifetime {
			byNode[applier.NodeOf(member)] = p.text
		}
	}
	return byNode
}

func (v *AddressVerifier) record(member, problem string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if problem == "" {
		delete(v.problems, member)
	} else {
		v.problems[member] = reportedProblem{problem, time.Now()}
	}
}

// Run checks the address at the start, after each change of the members, and every minute, until the node stops.
func (v *AddressVerifier) Run() {
	var due, failsSince time.Time
	var checked []string
	for ok := true; ok; ok = wait.Tick(v.ctx, retryInterval) {
		members := v.Raft.Members().IDs()
		if time.Now().Before(due) && slices.Equal(members, checked) {
			continue
		}
		result := v.check(v.ctx)
		checked, due = members, time.Time{}
		switch {
		case result.failure == "":
			v.record(v.Self, "")
			failsSince = time.Time{}
			if result.hasResponses {
				due = time.Now().Add(verifyInterval)
			}
		case failsSince.IsZero():
			failsSince = time.Now()
		case !v.mayHaveLateDNS() || time.Since(failsSince) > lateDNS:
			v.report(result.failure)
		}
	}
}

func (v *AddressVerifier) report(failure string) {
	problem := fmt.Sprintf("it advertises %s and listens on %s, but %s", v.Advertise, v.Listen, failure)
	v.record(v.Self, problem)
	v.warnings.For(v.Log, "").Warn("other peers cannot reach this peer at its advertised address", "because", problem,
		"advice", "correct --peer-advertise or --peer-listen")
}

// mayHaveLateDNS reports whether the advertised address is a host name that has worked before, and fits the listener.
func (v *AddressVerifier) mayHaveLateDNS() bool {
	advertised, _ := hostport.Parse(v.Advertise)
	listen, _ := hostport.Parse(v.Listen)
	own, _ := v.Raft.Members().Find(v.Self)
	_, notAnIP := netip.ParseAddr(advertised.Host)
	return notAnIP != nil && string(own.Address) == v.Advertise && advertised.Port == listen.Port && !listen.Loopback()
}

// IsVerified reports whether another member reaches this one at its advertised address now.
func (v *AddressVerifier) IsVerified(ctx context.Context) bool { return v.check(ctx).isVerified }

func (v *AddressVerifier) check(ctx context.Context) (result addressCheck) {
	others := v.checkers()
	if len(others) == 0 {
		return result
	}
	replies, failures := fanout.MapErr(others, func(s raft.Server) (*clusterpb.AddressReply, error) {
		return v.ask(ctx, s)
	})
	var unconfirmed string // a failure that a firewall would cause too
	for i, reply := range replies {
		result.hasResponses = result.hasResponses || failures[i] == nil
		node := applier.NodeOf(others[i].ID)
		switch {
		case reply == nil:
		case reply.Error == "":
			result.isVerified = true
		case reply.ReachedAt != "":
			result.failure = fmt.Sprintf("%s reaches it only at %s: %s", node, reply.ReachedAt, reply.Error)
		case reply.IsOtherPeer:
			result.failure = fmt.Sprintf("%s does not reach it there: %s", node, reply.Error)
		default:
			unconfirmed = fmt.Sprintf("neither %s nor the peer itself reaches it there: %s", node, reply.Error)
		}
	}
	if !result.isVerified && result.failure == "" {
		result.failure = v.checkFromHere(ctx, unconfirmed)
	}
	return result
}

// checkFromHere dials the advertised address after no other member has verified it. If that succeeds, the network is at
// fault. If it merely fails, that proves nothing by itself, because NAT can hide an address from its own host.
func (v *AddressVerifier) checkFromHere(ctx context.Context, unconfirmed string) (failure string) {
	err := v.Network.FindProcess(ctx, v.Advertise, v.Network.Process())
	advertised, _ := hostport.Parse(v.Advertise)
	listen, _ := hostport.Parse(v.Listen)
	isLoopbackOnly := listen.Loopback() && !advertised.Loopback() && transport.IsSilent(err)
	switch {
	case err == nil:
		return ""
	case isLoopbackOnly || errors.Is(err, transport.ErrOtherProcess):
		return fmt.Sprintf("it does not reach itself there: %v", err)
	}
	return unconfirmed
}

// checkers returns the members that must be able to connect to this one. Two replicas need no link between them.
func (v *AddressVerifier) checkers() applier.Members {
	all := v.Raft.Members()
	switch {
	case !all.Has(v.Self) || v.Health.IsRemoved():
		return nil
	case all.Voters().Has(v.Self):
		return all.Without(v.Self)
	}
	return all.Voters()
}

// ask has a member check the address. It uses a new connection, whose handshake rules out that the check fails because
// of a secret or certificate. Both results are nil if the member has responded without checking.
func (v *AddressVerifier) ask(ctx context.Context, s raft.Server) (*clusterpb.AddressReply, error) {
	ctx, cancel := context.WithTimeout(ctx, 4*v.Limits.Connect) // both ends may take two to connect
	defer cancel()
	raw, err := proto.Marshal(&clusterpb.AddressRequest{
		Address: v.Advertise, Process: v.Network.Process(), Previous: v.Dir.Identity().MovedFrom,
		Problem: v.Problems()[v.NodeID],
	})
	if err != nil {
		return nil, err
	}
	call, hangUp, err := v.Network.Connect(ctx, string(s.ID), string(s.Address))
	if err != nil {
		return nil, err
	}
	defer hangUp()
	response, err := call(ctx, transport.KindCheckAddress, raw)
	reply := new(clusterpb.AddressReply)
	if response.Status == transport.StatusForbidden && err == nil {
		return nil, nil
	}
	if err := rpc.Decode(response, err, reply); err != nil {
		return nil, err
	}
	return reply, nil
}

// Serve checks the address of another member. If that member responds only at its configured or its previous address,
// this peer keeps using that one.
func (v *AddressVerifier) Serve(ctx context.Context, req transport.Request) transport.Response {
	var in clusterpb.AddressRequest
	if err := proto.Unmarshal(req.Payload, &in); err != nil {
		return rpc.Failure(err, transport.StatusError)
	}
	v.record(req.From, in.Problem)
	sender, _ := v.Raft.Members().Find(req.From)
	reply := new(clusterpb.AddressReply)
	if err := v.Network.FindProcess(ctx, in.Address, in.Process); err != nil {
		reply.Error, reply.IsOtherPeer = fmt.Sprintf("%.400s", err), errors.Is(err, transport.ErrOtherProcess)
		reply.ReachedAt = v.findElsewhere(ctx, &in, string(sender.Address))
	}
	v.Network.UseFallback(req.From, reply.ReachedAt)
	return rpc.Success(reply)
}

// findElsewhere returns another address at which the sender of a request responds, or "".
func (v *AddressVerifier) findElsewhere(ctx context.Context, in *clusterpb.AddressRequest, configured string) string {
	addrs := []string{configured, in.Previous}
	responds := fanout.Map(addrs, func(addr string) bool {
		return addr != "" && addr != in.Address && v.Network.FindProcess(ctx, addr, in.Process) == nil
	})
	if i := slices.Index(responds, true); i >= 0 {
		return addrs[i]
	}
	return ""
}
