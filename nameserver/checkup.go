package nameserver

import (
	"context"
	"time"

	"namesrv/nameserver/peerpb"
	"namesrv/nameserver/peers"
)

// Checkup contains what a member reports about itself: its settings, certificates, disk space and clock.
type Checkup struct {
	*peerpb.Condition
	ClockAhead time.Duration // how far the clock of the member is ahead of the clock of the peer that asks
}

// AskConditions asks all members for their settings, certificates, disk space and clock. The result contains the answers by
// member ID. A member that does not answer before ctx ends is missing.
func AskConditions(ctx context.Context, members peers.Members) map[string]Checkup {
	return peers.FromEach(members, func(member string) (Checkup, error) {
		asked := time.Now()
		c := Checkup{Condition: new(peerpb.Condition)}
		err := peers.Ask(ctx, members, member, &peerpb.Message{Kind: &peerpb.Message_Checkup{Checkup: &peerpb.Checkup{}}}, c.Condition)
		middle := asked.Add(time.Since(asked) / 2) // estimate of when the member has read its clock: halfway between the request and the answer
		c.ClockAhead = time.UnixMilli(c.ClockMillis).Sub(middle)
		return c, err
	})
}

// LeaderAnswers reports whether a leader answers before ctx ends, directly or through another member.
func LeaderAnswers(ctx context.Context, members peers.Members) bool {
	return peers.Ask(ctx, members, "", &peerpb.Message{Kind: &peerpb.Message_Checkup{Checkup: &peerpb.Checkup{}}}, nil) == nil
}

// AskAccess asks all members about the callers of their client ports. The result contains the reports by member ID. A
// member that does not answer before ctx ends is missing.
func AskAccess(ctx context.Context, members peers.Members) map[string][]byte {
	return peers.FromEach(members, func(member string) ([]byte, error) {
		var answer peerpb.AccessReport
		err := peers.Ask(ctx, members, member, &peerpb.Message{Kind: &peerpb.Message_Access{Access: &peerpb.AccessQuestion{}}}, &answer)
		return answer.Report, err
	})
}

// ClientList contains the clients that have asked one peer for routes.
type ClientList struct {
	*peerpb.ClientList
	Since time.Time // the peer remembers all requests for existing topics since this time, by the clock of the peer that asks
}

// AskClients asks all members for the clients that have asked them for the route of a topic, or for any route if no
// topic is given. The result contains the answers by member ID. A member that does not answer before ctx ends is
// missing.
func AskClients(ctx context.Context, members peers.Members, topic string) map[string]ClientList {
	return askClients(ctx, members, &peerpb.Message{Kind: &peerpb.Message_ListClients{ListClients: &peerpb.ListClients{Topic: topic}}})
}

// AskUnknown asks all members for the clients that have requested the route of a topic that does not exist. The result
// has the same form as that of AskClients.
func AskUnknown(ctx context.Context, members peers.Members) map[string]ClientList {
	return askClients(ctx, members, &peerpb.Message{Kind: &peerpb.Message_ListClients{ListClients: &peerpb.ListClients{Unknown: true}}})
}

// AskWriters asks all members for the connected clients that may still send messages to a drained broker, because they
// have not requested the route again since the call of Drain. The last argument is the log index that Drain has
// returned.
func AskWriters(ctx context.Context, members peers.Members, broker string, index uint64) map[string]ClientList {
	return askClients(ctx, members, &peerpb.Message{Kind: &peerpb.Message_ListWriters{ListWriters: &peerpb.ListWriters{Broker: broker, Drained: index}}})
}

func askClients(ctx context.Context, members peers.Members, question *peerpb.Message) map[string]ClientList {
	return peers.FromEach(members, func(member string) (ClientList, error) {
		list := ClientList{ClientList: new(peerpb.ClientList)}
		err := peers.Ask(ctx, members, member, question, list.ClientList)
		list.Since = time.Now().Add(-peers.FromMillis(list.WatchedMillis))
		return list, err
	})
}

// AskUsed asks all members for the topics whose routes clients have requested within a period. The result contains the answers by
// member ID. A member that does not answer before ctx ends is missing.
func AskUsed(ctx context.Context, members peers.Members, period time.Duration) map[string]*peerpb.UsedTopics {
	question := &peerpb.Message{Kind: &peerpb.Message_ListUsed{ListUsed: &peerpb.ListUsed{WithinMillis: uint64(period.Milliseconds())}}}
	return peers.FromEach(members, func(member string) (*peerpb.UsedTopics, error) {
		used := new(peerpb.UsedTopics)
		return used, peers.Ask(ctx, members, member, question, used)
	})
}
