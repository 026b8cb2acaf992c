package transport

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// maxIdleConns is how many unused connections Raft keeps open to each member. When the member restarts, these
// connections break, but Raft only notices that when it sends a request on them. Therefore, up to maxIdleConns requests
// in a row can fail after the restart.
const maxIdleConns = 3

// RaftConfig describes a [RaftTransport]. All fields are required.
type RaftConfig struct {
	// Term returns the Raft term of this member. It is already called while Raft is starting.
	Term func() uint64
	// Heartbeat is called when a member has answered a heartbeat of this leader, and when it has not answered
	// within HeartbeatLimit.
	Heartbeat      func(member raft.ServerID, responded bool)
	HeartbeatLimit time.Duration
	// TransferLimit is how long a leader waits for the response of the member to which it hands over the leadership.
	TransferLimit time.Duration
	// MaxAppendBytes limits the size of the entries in one request to a follower.
	MaxAppendBytes int
	// Complete returns a log entry of this member together with its data. The transport calls it before it sends an
	// entry to a follower, because the log store gives large entries to Raft without their data.
	Complete func(*raft.Log) (*raft.Log, error)
	// SnapshotEnd returns a placeholder for the log entry with the given index and term. After this member has
	// installed a snapshot from the leader, its log begins with a placeholder for the last entry in the snapshot.
	SnapshotEnd func(index, term uint64) *raft.Log
	// Applied returns the index of the newest log entry that this member has applied.
	Applied func() uint64
	// HasBacklog reports whether Raft holds committed log entries that wait for the state machine.
	HasBacklog func() bool
	// AwaitEntry returns when the log of this member no longer ends at the given index, after the given time, or when
	// it receives from skip.
	AwaitEntry func(after uint64, limit time.Duration, skip <-chan struct{})
	// CheckEntries returns an error if Raft must not get a request of the leader.
	CheckEntries func(*raft.AppendEntriesRequest) error
	// DescribePrevious adds to a request of this leader what the follower's CheckEntries needs to know about PrevLogEntry.
	// It is not called in a pipeline, which begins only after the follower has accepted such a request.
	DescribePrevious func(*raft.AppendEntriesRequest)
	// VoterFor returns the ID under which Raft gets a candidate's request for a vote. See admitCandidate.
	VoterFor func(Candidate) raft.ServerID

	Logger hclog.Logger // logger for the Raft library
}

// RaftTransport carries Raft's messages over a [Network]. It extends the network transport of hashicorp/raft: it limits the
// size of requests, refuses messages with absurd terms, and reports which members answer the heartbeats of this leader.
type RaftTransport struct {
	*raft.NetworkTransport // only receives

	senders  raftSenders
	network  *Network
	cfg      RaftConfig
	terms    termCheck
	messages chan raft.RPC
	resumed  chan struct{} // closed by Resume
	skipHold chan struct{} // see SkipHolds
	wg       sync.WaitGroup
	stop     context.CancelFunc

	endedTerms chan uint64                     // see StartElectionAfter
	heartbeats chan *raft.AppendEntriesRequest // holds one answered heartbeat that Raft has not seen yet
	contact    atomic.Pointer[LeaderContact]   // see LastHeartbeat
	responded  sync.Map                        // when each member last answered a heartbeat; key: raft.ServerID, value: time.Time
	reached    sync.Map                        // like answered, but also for vote requests and Connect
	logged     sync.Map                        // last log index that each member has named in a response

	lastAppend atomic.Pointer[raft.AppendEntriesRequest] // newest request in which a leader has sent log entries, without these entries
}

// NewTransport returns a RaftTransport that works until Close. A Network has at most one RaftTransport at a time.
func (n *Network) NewTransport(cfg RaftConfig) *RaftTransport {
	ctx, stop := context.WithCancel(n.ctx)
	t := &RaftTransport{
		NetworkTransport: n.newRaftTransport(n.raft, cfg.Logger),
		senders:          raftSenders{network: n, log: cfg.Logger, byTarget: make(map[target]*raft.NetworkTransport)},

		network: n, cfg: cfg, terms: termCheck{own: cfg.Term, warn: n.warn}, stop: stop,
		messages: make(chan raft.RPC), resumed: make(chan struct{}), heartbeats: make(chan *raft.AppendEntriesRequest, 1),
		skipHold: make(chan struct{}), endedTerms: make(chan uint64),
	}
	t.wg.Go(func() { t.receive(ctx) })
	t.wg.Go(func() { t.passHeartbeats(ctx) })
	return t
}

// receive passes messages from other members to Raft.
func (t *RaftTransport) receive(ctx context.Context) {
	pace := applyThrottle{hasBacklog: t.cfg.HasBacklog}
	for {
		select {
		case rpc := <-t.NetworkTransport.Consumer():
			if err := t.terms.checkMessage(rpc); err != nil {
				rpc.Respond(nil, err)
				continue
			}
			if snapshot, ok := rpc.Command.(*raft.InstallSnapshotRequest); ok {
				t.installSnapshot(ctx, rpc, snapshot)
				continue
			}
			if req, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
				if err := t.cfg.CheckEntries(req); err != nil {
					rpc.Respond(nil, err)
					continue
				}
				t.commitFirst(ctx, *req)
				pace.admit(ctx, req.Entries)
			}
			t.admitCandidate(rpc)
			t.deliver(ctx, rpc)
		case term := <-t.endedTerms:
			t.campaign(ctx, term)
		case <-ctx.Done():
			return
		}
	}
}

func (t *RaftTransport) deliver(ctx context.Context, rpc raft.RPC) {
	select {
	case <-t.resumed:
	case <-ctx.Done():
		return
	}
	select {
	case t.messages <- rpc:
	case <-ctx.Done():
	}
}

// dispatch passes a message to Raft and waits for the response.
func (t *RaftTransport) dispatch(ctx context.Context, rpc raft.RPC) raft.RPCResponse {
	response := make(chan raft.RPCResponse, 1)
	rpc.RespChan = response
	t.deliver(ctx, rpc)
	select {
	case a := <-response:
		return a
	case <-ctx.Done():
		return raft.RPCResponse{Error: ctx.Err()}
	}
}

// Close ends all Raft connections. It can be called repeatedly, because Raft also calls it when it shuts down.
func (t *RaftTransport) Close() error {
	t.stop()
	t.wg.Wait()
	t.senders.close()
	t.NetworkTransport.CloseStreams()
	return t.NetworkTransport.Close()
}

// StartElection makes this member a candidate without waiting for the election timeout. It is used if there is
// certainly no leader, for example by the only voter or after the leader's process has ended. It gives Raft a
// TimeoutNow message, with which a leader normally hands over its leadership.
func (t *RaftTransport) StartElection(ctx context.Context) {
	t.dispatch(ctx, raft.RPC{Command: &raft.TimeoutNowRequest{ProtocolVersion: raft.ProtocolVersionMax}})
}

// StartElectionAfter is like StartElection, but does nothing if Raft has left the given term, in which another member
// must have been the leader.
func (t *RaftTransport) StartElectionAfter(ctx context.Context, term uint64) {
	select {
	case t.endedTerms <- term:
	case <-ctx.Done():
	}
}

// campaign runs on the goroutine that delivers vote requests. If Raft granted one between the two steps, this member
// would depose the leader that it has just elected.
//
// Raft ignores TimeoutNow while it waits for pre-votes. An empty request from a nameless leader of that term makes it a
// follower first, and Raft rejects that request in any later term.
func (t *RaftTransport) campaign(ctx context.Context, term uint64) {
	req := &raft.AppendEntriesRequest{ProtocolVersion: raft.ProtocolVersionMax, Term: term}
	if resp, ok := t.dispatch(ctx, raft.RPC{Command: req}).Response.(*raft.AppendEntriesResponse); ok && resp.Success {
		t.StartElection(ctx)
	}
}

// Consumer implements raft.Transport.
func (t *RaftTransport) Consumer() <-chan raft.RPC { return t.messages }

// EncodePeer implements raft.Transport. It encodes the leader's address without the member ID, as in the Raft
// configuration. The method of NetworkTransport would add the member ID.
func (t *RaftTransport) EncodePeer(_ raft.ServerID, addr raft.ServerAddress) []byte {
	return []byte(addr)
}

// Connect fills Raft's pool of connections to a member, and reports whether the member has answered on all of them
// before ctx ends. Raft connects on demand, which takes several round trips: across regions, that is longer than an
// election may take. Connect uses pre-votes for term 0, which every member rejects without any effect.
func (t *RaftTransport) Connect(ctx context.Context, member raft.Server) bool {
	results := make(chan error, maxIdleConns)
	for range maxIdleConns {
		go func() {
			req := &raft.RequestPreVoteRequest{ProtocolVersion: raft.ProtocolVersionMax}
			results <- onLiveConn(ctx, func() error {
				return t.senders.to(member.ID).RequestPreVote(member.ID, member.Address, req, new(raft.RequestPreVoteResponse))
			})
		}()
	}
	for range maxIdleConns {
		select {
		case err := <-results:
			if err != nil {
				return false
			}
			t.reached.Store(member.ID, time.Now())
		case <-ctx.Done():
			return false
		}
	}
	return true
}

// onLiveConn repeats a failed request until Raft opens a new connection. If a member has restarted, Raft can still have
// idle connections to its former process.
func onLiveConn(ctx context.Context, request func() error) error {
	err := request()
	for attempts := 1; err != nil && attempts <= maxIdleConns && ctx.Err() == nil; attempts++ {
		err = request()
	}
	return err
}

// TimeoutNow implements raft.Transport. To hand over the leadership, it asks another member to start an election
// immediately. Raft accepts no changes while it waits for the response. Therefore TimeoutNow returns an error if the
// member does not answer within TransferLimit.
func (t *RaftTransport) TimeoutNow(id raft.ServerID, addr raft.ServerAddress, req *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	ctx, cancel := context.WithTimeout(context.Background(), t.cfg.TransferLimit)
	defer cancel()
	responded := make(chan error, 1)
	response := new(raft.TimeoutNowResponse) // use a separate response, because Raft reuses resp after this method has returned
	go func() {
		responded <- onLiveConn(ctx, func() error { return t.senders.to(id).TimeoutNow(id, addr, req, response) })
	}()
	select {
	case err := <-responded:
		*resp = *response
		return err
	case <-ctx.Done():
		return errors.New("timed out waiting for a response")
	}
}
