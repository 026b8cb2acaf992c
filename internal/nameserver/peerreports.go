package nameserver

import (
	"context"
	"time"

	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/peerrpc"
)

// ReportTimeout is how long a peer waits for the reports of the others.
const ReportTimeout = 2 * time.Second

// PeerReport contains what a member reports about itself: its settings, certificates, disk space and clock.
type PeerReport struct {
	*peerpb.PeerReport
	ClockAhead time.Duration // how far the clock of the member is ahead of the clock of the peer that asks
}

// QueryReports asks all members for their settings, certificates, disk space and clock. The result contains the responses by
// member ID. A member that does not answer before ctx ends is missing.
func QueryReports(ctx context.Context, members peerrpc.Members) map[string]PeerReport {
	return peerrpc.FromEach(members, func(member string) (PeerReport, error) {
		queried := time.Now()
		c := PeerReport{PeerReport: new(peerpb.PeerReport)}
		err := peerrpc.Call(ctx, members, member, &peerpb.Message{Kind: &peerpb.Message_ReportQuery{ReportQuery: &peerpb.ReportQuery{}}}, c.PeerReport)
		middle := queried.Add(time.Since(queried) / 2) // estimate of when the member has read its clock: halfway between the request and the response
		c.ClockAhead = time.UnixMilli(c.ClockMillis).Sub(middle)
		return c, err
	})
}

// LeaderResponds reports whether a leader answers before ctx ends, directly or through another member.
func LeaderResponds(ctx context.Context, members peerrpc.Members) bool {
	return peerrpc.Call(ctx, members, "", &peerpb.Message{Kind: &peerpb.Message_ReportQuery{ReportQuery: &peerpb.ReportQuery{}}}, nil) == nil
}

// QueryAccess asks all members about the callers of their client ports. The result contains the reports by member ID. A
// member that does not answer before ctx ends is missing.
func QueryAccess(ctx context.Context, members peerrpc.Members) map[string][]byte {
	return peerrpc.FromEach(members, func(member string) ([]byte, error) {
		var response peerpb.AccessReport
		err := peerrpc.Call(ctx, members, member, &peerpb.Message{Kind: &peerpb.Message_Access{Access: &peerpb.AccessQuery{}}}, &response)
		return response.Report, err
	})
}

// ClientList contains the clients that have asked one peer for routes.
type ClientList struct {
	*peerpb.ClientList
	Since time.Time // the peer remembers all requests for existing topics since this time, by the clock of the peer that asks
}

// QueryClients asks all members for the clients that have queried them for routes. The result contains the responses by
// member ID. A member that does not answer before ctx ends is missing.
func QueryClients(ctx context.Context, members peerrpc.Members, filter *peerpb.ListClients) map[string]ClientList {
	return queryClients(ctx, members, &peerpb.Message{Kind: &peerpb.Message_ListClients{ListClients: filter}})
}

// QueryWriters asks all members for the connected clients that may still send messages to a drained broker, because they
// have not requested the route again since the call of Drain. The last argument is the log index that Drain has
// returned.
func QueryWriters(ctx context.Context, members peerrpc.Members, broker string, index uint64) map[string]ClientList {
	return queryClients(ctx, members, &peerpb.Message{Kind: &peerpb.Message_ListWriters{ListWriters: &peerpb.ListWriters{Broker: broker, Drained: index}}})
}

func queryClients(ctx context.Context, members peerrpc.Members, query *peerpb.Message) map[string]ClientList {
	return peerrpc.FromEach(members, func(member string) (ClientList, error) {
		list := ClientList{ClientList: new(peerpb.ClientList)}
		err := peerrpc.Call(ctx, members, member, query, list.ClientList)
		list.Since = time.Now().Add(-peerrpc.FromMillis(list.WatchedMillis))
		return list, err
	})
}

// QueryUsed asks all members for the topics whose routes clients have requested within a period. The result contains the responses by
// member ID. A member that does not answer before ctx ends is missing.
func QueryUsed(ctx context.Context, members peerrpc.Members, period time.Duration) map[string]*peerpb.UsedTopics {
	query := &peerpb.Message{Kind: &peerpb.Message_ListUsed{ListUsed: &peerpb.ListUsed{WithinMillis: uint64(period.Milliseconds())}}}
	return peerrpc.FromEach(members, func(member string) (*peerpb.UsedTopics, error) {
		used := new(peerpb.UsedTopics)
		return used, peerrpc.Call(ctx, members, member, query, used)
	})
}
