package peerrpc

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"namesrv/internal/nameserver/peerpb"
)

// maxQueried is the maximum number of brokers in one message to another peer. The name of a broker can take 3 kB.
const maxQueried = 1000

// Timeout is how long to wait for another peer or a broker: a second for its work, and eight round trips for connecting,
// relaying and a probe that the other peer sends. It is 3 s with the LAN profile.
func Timeout(roundTrip time.Duration) time.Duration { return time.Second + 8*roundTrip }

// Members sends messages to the members of the cluster. cluster.Node implements it.
type Members interface {
	// IsIsolated reports whether this peer cannot get current tables, so that reads and commands fail at once.
	IsIsolated() bool
	// Call sends a message to a member, or to the leader if no member is given, and returns the response.
	Call(ctx context.Context, member string, payload []byte) ([]byte, error)
	MemberIDs() []string
	ReplicaIDs() []string // the members that are read replicas
	MemberID() string     // ID of this peer
	// RoundTrip returns the longest round trip that the Raft profile allows. Timeouts are multiples of it.
	RoundTrip() time.Duration
}

// IsReplica reports whether this peer is a read replica.
func IsReplica(members Members) bool {
	return slices.Contains(members.ReplicaIDs(), members.MemberID())
}

// Awaited returns the members for whose answers a decision about a broker waits: all except the read replicas, but always
// this peer.
func Awaited(members Members) Members {
	replicas, self := members.ReplicaIDs(), members.MemberID()
	return memberSubset{members, slices.DeleteFunc(members.MemberIDs(), func(id string) bool { return id != self && slices.Contains(replicas, id) })}
}

// Replicas returns the members that are read replicas.
func Replicas(members Members) Members { return memberSubset{members, members.ReplicaIDs()} }

// Only returns the members with the given IDs.
func Only(members Members, ids []string) Members { return memberSubset{members, ids} }

// memberSubset is a part of the members.
type memberSubset struct {
	Members
	ids []string
}

func (m memberSubset) MemberIDs() []string { return slices.Clone(m.ids) }

// Call sends a message to a member, or to the leader if no member is given. If the last argument is not nil, Call decodes
// the response of the member into it.
func Call(ctx context.Context, members Members, member string, m *peerpb.Message, response proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, Timeout(members.RoundTrip()))
	defer cancel()
	return CallPatiently(ctx, members, member, m, response)
}

// CallPatiently is like Call, but waits until ctx ends.
func CallPatiently(ctx context.Context, members Members, member string, m *peerpb.Message, response proto.Message) error {
	raw, err := proto.Marshal(m)
	if err == nil {
		raw, err = members.Call(ctx, member, raw)
	}
	if err != nil || response == nil {
		return err
	}
	return proto.Unmarshal(raw, response)
}

// FromEach calls queryMember for all members at the same time. It returns the results by member ID. Members for which
// queryMember returns an error are missing in the result.
func FromEach[T any](members Members, queryMember func(member string) (T, error)) map[string]T {
	var (
		querying  sync.WaitGroup
		mu        sync.Mutex // guards responses
		responses = make(map[string]T)
	)
	for _, member := range members.MemberIDs() {
		querying.Go(func() {
			if a, err := queryMember(member); err == nil {
				mu.Lock()
				defer mu.Unlock()
				responses[member] = a
			}
		})
	}
	querying.Wait()
	return responses
}

// AboutBrokers asks each member about the given brokers. It splits a long list of brokers, and calls queryMember for
// each member and part of the list. queryMember must return one response for each broker in the part. The result contains
// the responses by member ID, in the order of the brokers. Members that do not answer are missing.
func AboutBrokers[T any](members Members, brokers []string, queryMember func(member string, part []string) ([]T, error)) map[string][]T {
	return FromEach(members, func(member string) ([]T, error) {
		var all []T
		for part := range slices.Chunk(brokers, maxQueried) {
			responses, err := queryMember(member, part)
			if err == nil && len(responses) != len(part) {
				err = fmt.Errorf("received %d responses to %d queries", len(responses), len(part))
			}
			if err != nil {
				return nil, err
			}
			all = append(all, responses...)
		}
		return all, nil
	})
}

// FromMillis converts a number of milliseconds that another peer has sent. It limits the number, so that the duration cannot
// overflow.
func FromMillis(ms uint64) time.Duration {
	return time.Duration(min(ms, uint64(1<<40))) * time.Millisecond
}
