package cluster

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/cluster/internal/rpc"
	"namesrv/cluster/machine"
	"namesrv/cluster/peer"
	"namesrv/internal/wait"
)

const (
	compareInterval = 15 * time.Second // time between two comparisons
	checksumLimit   = 8 * time.Second  // how long a member may take to catch up and to compute its checksum
	comparisonLife  = time.Minute      // after this time without a new result, all members count as not compared
)

// Comparison says whether the members have the same replicated state at the same log index. A difference stays in it
// until the member agrees with a majority of the voters again, or is no longer a member.
type Comparison struct {
	Index       uint64   // log index of the last comparison; 0 if there was none, or if no two members could be compared
	Outvoted    []string // IDs of the members that differ from a majority of the voters
	Disputed    bool     // some members differ, and no majority of the voters has decided which of them are right
	NotCompared int      // number of members that did not take part: they are down, far behind, or have another version
}

// Comparison returns the newest result of [Node.CompareRegularly] that a leader has sent to this member.
func (n *Node) Comparison() Comparison {
	last, received := n.comparison.get()
	c := Comparison{Index: last.GetIndex()}
	all := n.state.Members()
	if len(all) < 2 {
		return c
	}
	for _, id := range all.IDs() {
		if slices.Contains(last.GetOutvoted(), id) {
			c.Outvoted = append(c.Outvoted, id)
		}
		c.Disputed = c.Disputed || slices.Contains(last.GetDisputed(), id)
		if !slices.Contains(last.GetCompared(), id) || time.Since(received) > comparisonLife {
			c.NotCompared++
		}
	}
	return c
}

// CompareRegularly compares checksums of the replicated state of all members whenever this node is the leader, and tells
// them the result. It writes nothing to the log. A member that is outvoted stops. It returns when ctx ends.
func (n *Node) CompareRegularly(ctx context.Context) {
	tick := time.NewTicker(compareInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			n.compare(ctx)
		}
	}
}

// compare runs one comparison if this node is the leader.
func (n *Node) compare(ctx context.Context) {
	term, all := n.machine.NoopTerm.Load(), n.machine.Now().Conf.Members
	if !(term != 0 && n.state.ReadyTerm() == term) {
		return
	}
	var sums checksums
	if len(all) > 1 {
		sums = n.askChecksums(ctx, all)
	}
	if ctx.Err() != nil || !(term != 0 && n.state.ReadyTerm() == term) {
		return
	}
	last, _ := n.comparison.get()
	for _, reply := range sums {
		if isNewer(reply.Last, last) {
			last = reply.Last
		}
	}
	next := judge(last, sums.comparable(all), all)
	next.Term, next.Round = term, last.GetRound()+1
	n.sendComparison(ctx, all.Without(n.MemberID()), next) // first, because this member may have to stop
	n.storeComparison(next)
}

// askChecksums asks all members for their checksums at the same time. Members that do not answer are missing in the result.
func (n *Node) askChecksums(ctx context.Context, all machine.Members) checksums {
	lead := n.limits.Request // time for the request to reach all members
	wait := lead + n.limits.CatchUp
	req := &clusterpb.ChecksumRequest{BeforeMillis: time.Now().Add(lead).UnixMilli(), WaitMillis: uint32(wait.Milliseconds())}
	ctx, cancel := context.WithTimeout(ctx, wait+checksumLimit)
	defer cancel()
	replies, errs := make([]*clusterpb.ChecksumReply, len(all)), make([]error, len(all))
	var asking sync.WaitGroup
	for i, s := range all {
		asking.Go(func() { replies[i], errs[i] = n.checksumOf(ctx, s, req) })
	}
	asking.Wait()
	sums := make(checksums)
	for i, id := range all.IDs() {
		if errs[i] != nil {
			n.log.Debug("no checksum", "member", id, "error", errs[i])
			continue
		}
		sums[id] = replies[i]
	}
	return sums
}

func (n *Node) checksumOf(ctx context.Context, s raft.Server, req *clusterpb.ChecksumRequest) (*clusterpb.ChecksumReply, error) {
	if string(s.ID) == n.MemberID() {
		return n.ownChecksum(ctx, req)
	}
	raw, err := proto.Marshal(req)
	if err != nil {
		return nil, err
	}
	// Package peer closes a connection on which nothing is answered for some seconds, and a checksum of large tables can
	// take that long. Requests for the term keep the connection open (TestSlowChecksum).
	var pinging sync.WaitGroup
	defer pinging.Wait()
	answered, cancel := context.WithCancel(ctx)
	defer cancel()
	pinging.Go(func() {
		for wait.Sleep(answered, n.limits.Request) {
			_, _ = n.peers.Call(answered, s, peer.KindTerm, nil)
		}
	})
	r, err := n.peers.Call(ctx, s, peer.KindChecksum, raw)
	reply := new(clusterpb.ChecksumReply)
	return reply, rpc.Decode(r, err, reply)
}

// sendComparison tells members the result of a comparison. A member that misses it gets the next one.
func (n *Node) sendComparison(ctx context.Context, to machine.Members, c *clusterpb.Comparison) {
	raw, err := proto.Marshal(c)
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, n.limits.Request)
	defer cancel()
	var sending sync.WaitGroup
	for _, s := range to {
		sending.Go(func() { _, _ = n.peers.Call(ctx, s, peer.KindComparison, raw) })
	}
	sending.Wait()
}

// serveComparison stores the result of a comparison that the leader has sent.
func (n *Node) serveComparison(req peer.Request) peer.Response {
	c := new(clusterpb.Comparison)
	if err := proto.Unmarshal(req.Payload, c); err != nil {
		return rpc.Failure(err, peer.StatusError)
	}
	n.storeComparison(c)
	return peer.Response{}
}

func (n *Node) storeComparison(c *clusterpb.Comparison) {
	before, stored := n.comparison.set(c)
	if !stored {
		return
	}
	if slices.Contains(c.Compared, n.MemberID()) {
		n.metrics.compared.Inc()
	}
	switch {
	case slices.Equal(c.Outvoted, before.GetOutvoted()) && slices.Equal(c.Disputed, before.GetDisputed()):
	case len(c.Outvoted)+len(c.Disputed) > 0:
		n.log.Error("members have different tables at the same log index: run namesrv doctor", "index", c.Index, "outvoted", c.Outvoted, "disputed", c.Disputed)
	default:
		n.log.Info("the members no longer have different tables", "index", c.Index)
	}
	if self := n.MemberID(); c.Decided && slices.Contains(c.Compared, self) && slices.Contains(c.Outvoted, self) {
		_ = n.stopper.Retire(Contradicted, "a majority of the voters has other tables at log entry %d", c.Index)
	}
}

// lastComparison holds the newest result of a comparison. It is not stored on the disk.
type lastComparison struct {
	mu       sync.Mutex            // this mutex guards the fields below
	result   *clusterpb.Comparison // never modified; nil before the first result
	received time.Time
}

func (l *lastComparison) get() (result *clusterpb.Comparison, received time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.result, l.received
}

// set stores a result unless a newer one has arrived before. It returns the result that was stored until now.
func (l *lastComparison) set(c *clusterpb.Comparison) (before *clusterpb.Comparison, stored bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	before, stored = l.result, isNewer(c, l.result)
	if stored {
		l.result, l.received = c, time.Now()
	}
	return before, stored
}

func isNewer(a, b *clusterpb.Comparison) bool {
	return cmp.Or(cmp.Compare(a.GetTerm(), b.GetTerm()), cmp.Compare(a.GetRound(), b.GetRound())) > 0
}

// checksums are the answers of members in one comparison, by member ID.
type checksums map[string]*clusterpb.ChecksumReply

// comparable returns the largest group of checksums that have the same version and the same log index.
func (c checksums) comparable(all machine.Members) (largest checksums) {
	for _, id := range all.IDs() {
		one, group := c[id], make(checksums)
		for member, other := range c {
			if one != nil && other.Version == one.Version && other.Index == one.Index {
				group[member] = other
			}
		}
		if len(group) > len(largest) {
			largest = group
		}
	}
	return largest
}

// agreedBy returns the checksum that at least the needed number of the given members have, or nil if there is none.
func (c checksums) agreedBy(some machine.Members, needed int) []byte {
	votes := make(map[string]int)
	for _, id := range some.IDs() {
		if reply := c[id]; reply != nil {
			if votes[string(reply.Sum)]++; votes[string(reply.Sum)] >= needed {
				return reply.Sum
			}
		}
	}
	return nil
}

// judge returns the result of comparing checksums with the same version and index. Only a majority of the voters can
// outvote a member, or declare it equal again. In all other cases, a difference from the last result stays. Otherwise, an
// alert would end whenever a member restarts.
func judge(last *clusterpb.Comparison, sums checksums, all machine.Members) *clusterpb.Comparison {
	agreed := sums.agreedBy(all.Voters(), all.Voters().Majority())
	// A member that is outvoted already explains why it differs from others, so it causes no dispute.
	trusted := all.Only(func(s raft.Server) bool {
		return sums[string(s.ID)] != nil && !slices.Contains(last.GetOutvoted(), string(s.ID))
	})
	isDispute := sums.agreedBy(trusted, len(trusted)) == nil
	next := &clusterpb.Comparison{Decided: agreed != nil}
	for _, id := range all.IDs() {
		own := sums[id]
		if own != nil && len(sums) > 1 {
			next.Index, next.Compared = own.Index, append(next.Compared, id)
		}
		switch {
		case own != nil && agreed != nil:
			if !bytes.Equal(own.Sum, agreed) {
				next.Outvoted = append(next.Outvoted, id)
			}
		case len(all) == 1: // the only member cannot differ from anybody
		case slices.Contains(last.GetOutvoted(), id):
			next.Outvoted = append(next.Outvoted, id)
		case slices.Contains(last.GetDisputed(), id), own != nil && isDispute:
			next.Disputed = append(next.Disputed, id)
		}
	}
	return next
}

// ownChecksum returns the checksum of this member that the leader has requested.
func (n *Node) ownChecksum(ctx context.Context, req *clusterpb.ChecksumRequest) (*clusterpb.ChecksumReply, error) {
	taken, takeNow, err := n.machine.WantCheckpoint(time.UnixMilli(req.BeforeMillis))
	if err != nil {
		return nil, err
	}
	defer takeNow()
	var c machine.Checkpoint
	select {
	case c = <-taken:
	case <-time.After(time.Duration(req.WaitMillis) * time.Millisecond):
		// Either the cluster is idle, or this member is behind. In the second case, it catches up here.
		if _, err := n.ReadIndex(ctx); err != nil {
			return nil, err
		}
		takeNow()
		c = <-taken
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	reply, err := c.Checksum()
	if err != nil {
		return nil, err
	}
	reply.Last, _ = n.comparison.get()
	return reply, nil
}

// serveChecksum answers the leader's request for a checksum.
func (n *Node) serveChecksum(ctx context.Context, req peer.Request) peer.Response {
	in := new(clusterpb.ChecksumRequest)
	if err := proto.Unmarshal(req.Payload, in); err != nil {
		return rpc.Failure(err, peer.StatusError)
	}
	reply, err := n.ownChecksum(ctx, in)
	if err != nil {
		return rpc.Failure(err, peer.StatusError)
	}
	return rpc.Success(reply)
}
