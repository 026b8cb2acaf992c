package checksum

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/applier"
	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/errs"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/internal/timing"
	"namesrv/cluster/transport"
	"namesrv/internal/util/fanout"
	"namesrv/internal/util/wait"
)

const (
	interval     = 15 * time.Second // between two verifications
	computeLimit = 8 * time.Second  // how long a member may take to catch up and to compute its checksum
	resultLife   = time.Minute      // after this time without a new result, all members count as not compared
)

// Raft is this member's Raft instance.
type Raft interface {
	Members() applier.Members
	ReadyTerm() uint64
}

// Peers sends requests to other members.
type Peers interface {
	Call(ctx context.Context, to raft.Server, kind transport.Kind, payload []byte) (transport.Response, error)
}

// Config holds the dependencies of a [Verifier].
type Config struct {
	Self    string // member ID
	Limits  timing.Timeouts
	Raft    Raft
	Applier *applier.Applier
	Peers   Peers
	Log     hclog.Logger

	ReadIndex     func(ctx context.Context, renew ...string) (bool, error)
	Retire        func(reason errs.Reason, format string, args ...any) error
	CountCompared func()
}

// Verifier runs verifications while this member leads, and takes part in those of other leaders.
type Verifier struct {
	Config

	mu       sync.Mutex            // guards the fields below
	last     *clusterpb.Comparison // never modified; nil before the first result
	received time.Time
}

// Result has the same fields as cluster.ChecksumResult.
type Result struct {
	Index       uint64
	Outvoted    []string
	Disputed    bool
	NotCompared int
}

// Result returns the newest result that a leader has sent to this member.
func (v *Verifier) Result() Result {
	last, received := v.Last()
	res, all := Result{Index: last.GetIndex()}, v.Raft.Members()
	if len(all) < 2 {
		return res
	}
	for _, id := range all.IDs() {
		if slices.Contains(last.GetOutvoted(), id) {
			res.Outvoted = append(res.Outvoted, id)
		}
		res.Disputed = res.Disputed || slices.Contains(last.GetDisputed(), id)
		if !slices.Contains(last.GetCompared(), id) || time.Since(received) > resultLife {
			res.NotCompared++
		}
	}
	return res
}

// Last returns the newest result as it was received. It is not stored on disk.
func (v *Verifier) Last() (result *clusterpb.Comparison, received time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.last, v.received
}

// Run calls Verify periodically until ctx ends.
func (v *Verifier) Run(ctx context.Context) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			v.Verify(ctx)
		}
	}
}

// Verify runs one verification if this member is the leader.
func (v *Verifier) Verify(ctx context.Context) {
	term, all := v.Raft.ReadyTerm(), v.Applier.Now().Conf.Members
	if term == 0 {
		return
	}
	var sums checksums
	if len(all) > 1 {
		sums = v.collect(ctx, all)
	}
	if ctx.Err() != nil || v.Raft.ReadyTerm() != term {
		return
	}
	last, _ := v.Last()
	for _, reply := range sums {
		if isNewer(reply.Last, last) {
			last = reply.Last
		}
	}
	next := judge(last, sums.comparable(all), all)
	next.Term, next.Round = term, last.GetRound()+1
	v.announce(ctx, all.Without(v.Self), next) // first, because this member may have to stop
	v.accept(next)
}

// collect asks all members for their checksums. Members that do not respond are missing from the result.
func (v *Verifier) collect(ctx context.Context, all applier.Members) checksums {
	lead := v.Limits.Request // time for the request to reach all members
	patience := lead + v.Limits.CatchUp
	req := &clusterpb.ChecksumRequest{
		BeforeMillis: time.Now().Add(lead).UnixMilli(), WaitMillis: uint32(patience.Milliseconds()),
	}
	ctx, cancel := context.WithTimeout(ctx, patience+computeLimit)
	defer cancel()
	replies, failures := fanout.MapErr(all, func(s raft.Server) (*clusterpb.ChecksumReply, error) {
		return v.checksumOf(ctx, s, req)
	})
	sums := make(checksums)
	for i, id := range all.IDs() {
		if failures[i] != nil {
			v.Log.Debug("failed to get a member's checksum", "member", id, "error", failures[i])
			continue
		}
		sums[id] = replies[i]
	}
	return sums
}

func (v *Verifier) checksumOf(ctx context.Context, s raft.Server, req *clusterpb.ChecksumRequest) (*clusterpb.ChecksumReply, error) {
	if string(s.ID) == v.Self {
		return v.compute(ctx, req)
	}
	raw, err := proto.Marshal(req)
	if err != nil {
		return nil, err
	}
	// Package transport closes a connection without responses after some seconds, and a checksum of large tables can take that
	// long. Requests for the term keep the connection open (TestSlowChecksum).
	var pinging sync.WaitGroup
	defer pinging.Wait()
	pending, cancel := context.WithCancel(ctx)
	defer cancel()
	pinging.Go(func() {
		for wait.Sleep(pending, v.Limits.Request) {
			_, _ = v.Peers.Call(pending, s, transport.KindTerm, nil)
		}
	})
	r, err := v.Peers.Call(ctx, s, transport.KindChecksum, raw)
	reply := new(clusterpb.ChecksumReply)
	return reply, rpc.Decode(r, err, reply)
}

// announce sends a result to members. A member that misses it gets the next one.
func (v *Verifier) announce(ctx context.Context, to applier.Members, c *clusterpb.Comparison) {
	raw, err := proto.Marshal(c)
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, v.Limits.Request)
	defer cancel()
	fanout.MapErr(to, func(s raft.Server) (transport.Response, error) {
		return v.Peers.Call(ctx, s, transport.KindComparison, raw)
	})
}
