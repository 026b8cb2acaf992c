package controller

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	"namesrv/admin/api"
	"namesrv/fsm/masters"
	"namesrv/fsm/views"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// groupName is the name that admin tools show for the controllers of this cluster. Apache controllers need such a name
// to elect their leader. Here, it has no other use.
const groupName = "namesrv"

// metadata answers CONTROLLER_GET_METADATA_INFO, with which brokers find all controllers and their leader. Brokers send
// heartbeats to all controllers, and all other requests only to the leader.
func (h *Handlers) metadata(_ context.Context, c *remoting.Conn, _ *protocol.Command) *protocol.Command {
	members, own := h.Raft.KnownMembers(), h.Raft.MemberID()
	fields := metadataAt(c.Listener(views.Default), members, own)
	if h.OwnAddress != nil && fields["controllerLeaderAddress"] != "" && c.Listener(views.Default) == views.Default && !h.Raft.IsIsolated() { // any peer can serve the caller
		fields["controllerLeaderAddress"] = h.OwnAddress(c)
	}
	return newResponse(protocol.Success, "", fields)
}

// metadataAt returns the response of the member own to a caller at a listener. It names the members at this listener,
// because the access policy may refuse the caller at any other. If the leader has no known address there, own stands in
// for it, since every peer answers all requests. The last resort is the default listener.
func metadataAt(listener string, members []api.Member, own string) map[string]string {
	fields := map[string]string{"group": groupName, "isLeader": "false"}
	var standIn string
	if i := slices.IndexFunc(members, func(m api.Member) bool { return m.Member == own }); i >= 0 {
		standIn = addressAt(listener, members[i])
	}
	var peers strings.Builder
	for _, m := range members {
		if m.Client == "" {
			continue
		}
		address := addressAt(listener, m)
		peers.WriteString(m.ID + ":" + cmp.Or(address, m.Client) + ";")
		if m.Leader {
			fields["controllerLeaderId"], fields["controllerLeaderAddress"] = m.ID, cmp.Or(address, standIn, m.Client)
			fields["isLeader"] = strconv.FormatBool(m.Member == own)
		}
	}
	fields["peers"] = peers.String()
	return fields
}

// addressAt returns the HOST:PORT at which callers reach a listener of a member, or "" if it is unknown.
func addressAt(listener string, m api.Member) string {
	if listener == views.Default {
		return m.Client
	}
	if l := m.Listener(listener); l.Host != "" {
		return net.JoinHostPort(l.Host, strconv.Itoa(l.Port))
	}
	return ""
}

// syncStateData answers CONTROLLER_GET_SYNC_STATE_DATA, with which mqadmin shows the brokers of some groups. It answers
// one such request at a time, because each can name thousands of groups and then takes tens of megabytes of memory.
func (h *Handlers) syncStateData(ctx context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
	names, err := protocol.ParseNames(req.Body)
	if err == nil && len(names) == 0 {
		return newResponse(protocol.SystemError, "the request names no broker", nil)
	}
	if err != nil {
		return newResponse(protocol.SystemError, err.Error(), nil)
	}
	select {
	case h.listing <- struct{}{}:
		defer func() { <-h.listing }()
	case <-ctx.Done():
		return h.refused(ctx.Err(), nil)
	}
	groups, err := h.Groups(ctx, names)
	if err != nil {
		return h.refused(err, nil)
	}
	list := make([]protocol.GroupSyncState, len(groups))
	for i, g := range groups {
		list[i] = g.GroupSyncState
	}
	c := newResponse(protocol.Success, "", nil)
	c.Body = protocol.AppendSyncStateData(nil, list)
	return c
}

// GroupState is a broker group with its brokers.
type GroupState struct {
	protocol.GroupSyncState
	Wait *ElectionWait // nil unless the controller is waiting for a broker
}

// Groups returns some broker groups with their brokers, or all groups if names is nil. Unknown names are left out.
func (h *Handlers) Groups(ctx context.Context, names []string) ([]GroupState, error) {
	state, err := h.Store.UpToDate(ctx)
	if err != nil {
		return nil, err
	}
	wanted := slices.Sorted(slices.Values(names)) // sorted, so that the search stays fast if a request names many groups
	var sets []*masters.Record
	var found []string // names of the broker groups in sets, in the same order
	for record := range state.MasterRecords() {
		if _, isWanted := slices.BinarySearch(wanted, record.Name); isWanted || names == nil {
			sets, found = append(sets, record), append(found, record.Name)
		}
	}
	known := queryAll(ctx, h.Raft, found)
	groups := make([]GroupState, len(sets))
	for i, record := range sets {
		groups[i] = GroupState{groupOf(record, known[i]), h.Heartbeats.waitOf(state, record, known[i])}
	}
	return groups, nil
}

func groupOf(record *masters.Record, known map[int64]BrokerStatus) protocol.GroupSyncState {
	g := protocol.GroupSyncState{Name: record.Name, MasterID: record.Master, MasterAddr: record.MasterAddr(), MasterEpoch: record.MasterEpoch, SyncEpoch: record.SyncEpoch}
	for _, m := range record.Members {
		r := protocol.GroupMember{ID: m.ID, Addr: m.Addr, Alive: known[m.ID].Alive}
		if record.IsInSync(m.ID) {
			g.InSync = append(g.InSync, r)
		} else {
			g.OutOfSync = append(g.OutOfSync, r)
		}
	}
	return g
}
