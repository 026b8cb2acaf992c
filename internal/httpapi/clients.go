package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/clients"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/util/input"
	"namesrv/remoting/protocol"
)

func (h *handler) clients(r *http.Request) (any, error) {
	return h.Tables.Clients(r.Context(), r.URL.Query().Get("topic"))
}

func (h *handler) unknownTopics(r *http.Request) (any, error) {
	return h.Tables.UnknownTopics(r.Context())
}

func (h *handler) unusedTopics(r *http.Request) (any, error) {
	period, err := input.Duration(r.URL.Query().Get("period"))
	if err != nil || period <= 0 {
		return nil, failure(api.KindBadRequest, "period must be a duration, such as 168h")
	}
	return h.Tables.UnusedTopics(r.Context(), period)
}

func (v *tablesService) Clients(ctx context.Context, topic string) (api.ClientList, error) {
	return v.clientList(nameserver.QueryClients(ctx, v.node, topic)), nil
}

func (v *tablesService) UnknownTopics(ctx context.Context) (api.ClientList, error) {
	return v.clientList(nameserver.QueryUnknown(ctx, v.node)), nil
}

func (v *tablesService) UnusedTopics(ctx context.Context, period time.Duration) (api.UnusedTopics, error) {
	responses, used, unused := nameserver.QueryUsed(ctx, v.node, period), make(map[uint64]bool), api.UnusedTopics{}
	for _, member := range v.node.MemberIDs() {
		watched := time.Duration(responses[member].GetWatchedMillis()) * time.Millisecond
		if watched < period {
			unused.Unsure = append(unused.Unsure, api.Unsure{Peer: cluster.NodeID(member), WatchedMS: watched.Milliseconds()})
		}
		for _, topic := range responses[member].GetTopics() {
			used[topic] = true
		}
	}
	if len(unused.Unsure) > 0 {
		return unused, nil
	}
	for topic := range v.tables.Overlay.State().Topics() {
		if !used[clients.Hash(topic.Name)] {
			unused.Topics = append(unused.Topics, topic.Name)
		}
	}
	return unused, nil
}

// clientList combines the lists of clients that the peers have returned.
func (v *tablesService) clientList(responses map[string]nameserver.ClientList) (list api.ClientList) {
	for _, member := range v.node.MemberIDs() {
		response, responded := responses[member]
		peer := cluster.NodeID(member)
		list.Peers = append(list.Peers, api.Watching{Peer: peer, Answered: responded, Since: response.Since})
		if !responded {
			continue
		}
		list.LeftOut += int(response.LeftOut)
		for _, c := range response.Clients {
			list.Clients = append(list.Clients, shownClient(peer, c))
		}
	}
	slices.SortFunc(list.Peers, func(a, b api.Watching) int { return cmp.Compare(a.Peer, b.Peer) })
	slices.SortStableFunc(list.Clients, func(a, b api.RouteClient) int { return cmp.Compare(a.Address, b.Address) })
	return list
}

func shownClient(peer string, c *peerpb.Client) api.RouteClient {
	return api.RouteClient{
		Address: c.Address, Language: protocol.Language(c.Language).String(), Version: protocol.VersionName(int(c.Version)),
		Peer: peer, Connected: c.Connected, LastRequestMS: int64(c.QueriedAgoMillis), MoreTopics: int(c.MoreTopics),
		Topics: c.Topics, Listener: c.Listener,
	}
}

func (v *tablesService) Writers(ctx context.Context, broker string, index uint64) (api.Writers, error) {
	responses := nameserver.QueryWriters(ctx, v.node, broker, index)
	list := v.clientList(responses)
	w := api.Writers{Writers: len(list.Clients) + list.LeftOut, Undrained: v.node.Applied() >= index && !v.tables.State().IsDrained(broker)}
	for _, response := range responses {
		w.Clients += int(response.Users)
	}
	if len(list.Clients) > 0 {
		w.Example = list.Clients[0].Address
	}
	for _, peer := range list.Peers {
		if !peer.Answered || time.Since(peer.Since) < api.PollInterval {
			w.Unsure = append(w.Unsure, peer.Peer)
		}
	}
	return w, nil
}
