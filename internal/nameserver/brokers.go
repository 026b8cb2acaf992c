package nameserver

import (
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"namesrv/fsm"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/util/clientwait"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// brokerHandlers lists brokers, changes the permissions of their queues, and removes their registrations.
type brokerHandlers struct {
	*store.Store
	audit *auditLog
	lists sync.Map // last response to GET_BROKER_CLUSTER_INFO as a *store.SharedBody, by the name of its address view
}

// clusterInfo answers GET_BROKER_CLUSTER_INFO.
func (h *brokerHandlers) clusterInfo(ctx context.Context, c *remoting.Conn, _ *protocol.Command) *protocol.Command {
	v, err := h.Read(ctx, store.BrokerList)
	if err != nil {
		return store.ReadFailure(err)
	}
	view := store.AddressViewOf(v.State, c)
	cacheKeyOf := func(st *fsm.State) store.BodyCacheKey {
		return store.BodyCacheKey{Brokers: st.GroupsRevision(), Registered: st.RegisteredRevision(), Views: st.Views()}
	}
	return reply.WithBody(h.listIn(view).Get(v.Source, cacheKeyOf, func(st *fsm.State) []byte { return brokerList(st, view) }))
}

// listIn returns the cached list of an address view. It frees the lists of views that no longer exist.
func (h *brokerHandlers) listIn(view string) *store.SharedBody {
	present := h.State().Views()
	for name := range h.lists.Range {
		if name != "" && !present.Has(name.(string)) {
			h.lists.Delete(name)
		}
	}
	list, _ := h.lists.LoadOrStore(view, new(store.SharedBody))
	return list.(*store.SharedBody)
}

// brokerList encodes the list of all brokers, with their addresses in a view.
func brokerList(st *fsm.State, view string) []byte {
	var brokers []protocol.BrokerData
	for g := range st.BrokerGroups() {
		brokers = append(brokers, protocol.BrokerData{Name: g.Name, Cluster: g.Cluster, Zone: g.Zone, ActingMaster: g.Acting, Addrs: st.AddrsIn(view, g)})
	}
	return protocol.AppendClusterInfo(nil, brokers, st.Clusters())
}

// remarkMemberGroup is the remark of every response to GET_BROKER_MEMBER_GROUP, even if the request succeeds. The Apache
// name server sends this text by mistake.
const remarkMemberGroup = "not set any response code"

// memberGroup answers GET_BROKER_MEMBER_GROUP with the addresses of a broker group, which is a master and its slaves.
// If a starting broker gets an empty list, it begins to serve clients immediately, because it seems to be the only
// broker of its group. Therefore the list is empty only if up-to-date tables do not contain the group. While the tables
// may be stale, the broker gets no response, and repeats the request. The overlay is never used, because a slave could take a
// master for dead that only this peer has lost, and act in its place.
func (h *brokerHandlers) memberGroup(ctx context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
	if err := reply.CheckNames(req, "brokerName", "clusterName"); err != nil {
		return reply.Failure(err.Error())
	}
	name := req.ExtFields["brokerName"]
	addrs, _, err := h.LookUp(ctx, store.GroupMembers, func(st store.ReadResult) ([]protocol.BrokerAddr, bool) {
		if g := st.BrokerGroup(name); g != nil {
			return g.Addrs, true
		}
		return nil, false
	})
	if err != nil {
		return reply.RefusalFor(req, store.ReadFailure(err))
	}
	body := h.BuildBody(ctx, sizeOfAddrs(addrs), func() []byte {
		return protocol.AppendMemberGroup(nil, req.ExtFields["clusterName"], name, addrs)
	})
	if body == nil {
		return reply.RefusalFor(req, reply.FailureOf(reply.ErrBusy))
	}
	c := reply.WithBody(body)
	c.Remark = remarkMemberGroup
	return c
}

// permissionChange returns the handler for WIPE_WRITE_PERM_OF_BROKER or ADD_WRITE_PERM_OF_BROKER. The response says how
// many topics the broker has, in the given header field.
func (h *brokerHandlers) permissionChange(what, field string, change func(ctx context.Context, broker string) (int, error)) remoting.Handler {
	return func(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
		if err := reply.CheckNames(req, "brokerName"); err != nil {
			return reply.Failure(err.Error())
		}
		count, err := change(ctx, req.ExtFields["brokerName"])
		h.audit.record(what, c, err, "broker", req.ExtFields["brokerName"], "topics", count)
		return countResponse(field, count, unlessAbsent(err))
	}
}

func countResponse(field string, count int, err error) *protocol.Command {
	if err != nil {
		return reply.WithExtFields(reply.FailureOf(err))
	}
	c := reply.WithExtFields(protocol.NewResponse(protocol.Success, ""))
	c.ExtFields[field] = strconv.Itoa(count)
	return c
}

// WipeWrite removes the write permission from all queues of the broker group with the given name. It returns how many
// topics the group has, including those whose queues had no write permission before. The error is ErrAbsent if no
// broker with this name is registered.
func (h *brokerHandlers) WipeWrite(ctx context.Context, broker string) (int, error) {
	return h.changePerm(ctx, broker, fsm.WipeWrite(broker), func(perm int32) bool { return perm&protocol.PermWrite == 0 })
}

// AddWrite allows clients to read and write all queues of the broker group with the given name. Like WipeWrite, it
// returns how many topics the group has, and ErrAbsent if no broker with this name is registered.
func (h *brokerHandlers) AddWrite(ctx context.Context, broker string) (int, error) {
	return h.changePerm(ctx, broker, fsm.AddWrite(broker), func(perm int32) bool { return perm == 6 })
}

func (h *brokerHandlers) changePerm(
	ctx context.Context, broker string, command fsm.Proposal, ok func(perm int32) bool,
) (int, error) {
	release, err := h.AwaitTurn(ctx)
	if err != nil {
		return 0, err
	}
	defer release()
	if h.Tables.State().BrokerGroup(broker) == nil {
		return 0, fmt.Errorf("no broker %q: %w", broker, ErrAbsent)
	}
	count := 0
	res, err := h.ChangeOrFail(ctx, command, func(st *fsm.State) bool {
		count = 0
		for t := range st.Topics() {
			if q := t.Queue(broker); q != nil {
				if !ok(q.Perm) {
					return false
				}
				count++
			}
		}
		return true
	})
	return max(count, res.Count), err
}

// Drain stops new messages to a broker: until Undrain is called, no route contains a write permission for it. This
// includes topics that the broker registers later. The permissions in the tables stay as they are. The result is a Raft
// log index. Peers that have applied the log up to this index return routes without the write permission.
func (h *brokerHandlers) Drain(ctx context.Context, broker string) (uint64, error) {
	if state, err := h.UpToDate(ctx); err == nil && state.BrokerGroup(broker) == nil {
		return 0, fmt.Errorf("no broker %q: %w", broker, ErrAbsent)
	}
	_, err := h.ChangeOrFail(ctx, fsm.PutKV(fsm.DrainNamespace, broker, "drained"), func(st *fsm.State) bool { return st.IsDrained(broker) })
	return h.Raft.Applied(), err
}

// Undrain ends the effect of Drain. The error is ErrAbsent if the broker is not drained.
func (h *brokerHandlers) Undrain(ctx context.Context, broker string) error {
	if state, err := h.UpToDate(ctx); err == nil && !state.IsDrained(broker) {
		return fmt.Errorf("the broker %q is not drained: %w", broker, ErrAbsent)
	}
	_, err := h.ChangeOrFail(ctx, fsm.DeleteKV(fsm.DrainNamespace, broker), func(st *fsm.State) bool { return !st.IsDrained(broker) })
	return err
}

// Evict removes the registrations of a broker address and returns them. If a broker name is given, it removes only the
// registration under this name. It also dismisses a dead member at that address. The error is ErrAbsent if there is
// neither.
//
// An evicted broker registers again if it is still running. Therefore stop its process first, or block its address. If
// another broker has claimed the same broker id as the evicted one, it gets this id with its next registration, at most
// a minute later.
func (h *brokerHandlers) Evict(ctx context.Context, addr, broker string) ([]Broker, error) {
	state, err := h.UpToDate(ctx)
	if err != nil {
		return nil, err
	}
	evicted, err := h.dismissDead(ctx, state, addr, broker)
	if err != nil {
		return evicted, err
	}
	for key, l := range state.RegisteredAt(addr, broker) {
		removal := []fsm.Removal{{Key: key, LogIndex: l.LogIndex, Why: "evicted by an operator"}}
		if _, err := h.ChangeOrFail(ctx, fsm.RemoveBrokers(removal), func(st *fsm.State) bool { return st.RegisteredByKey(key) == nil }); err != nil {
			return evicted, err
		}
		if h.Tables.State().RegisteredByKey(key) != nil {
			return evicted, fmt.Errorf("%w: %s registered again immediately: stop it or block its access, "+
				"then evict it again", store.ErrRefused, addr)
		}
		evicted, ctx = append(evicted, brokerOf(state, l)), clientwait.Always(ctx)
	}
	if len(evicted) == 0 {
		return nil, fmt.Errorf("no broker is registered with the address %q: %w", addr, ErrAbsent)
	}
	return evicted, nil
}

// Broker is one registered broker address.
type Broker struct {
	*fsm.RegisteredBroker
	Timeout time.Duration // maximum time without a sign of life before the broker is removed
	Zone    string
	Acting  bool
	Conns   []liveness.Connection // connections to the peers, sorted by member ID; only the method Brokers sets this field
}

func brokerOf(st *fsm.State, l *fsm.RegisteredBroker) Broker {
	b := Broker{RegisteredBroker: l, Timeout: liveness.TimeoutOf(l.TimeoutMillis)}
	if g := st.BrokerGroup(l.Broker); g != nil {
		b.Zone, b.Acting = g.Zone, g.Acting
	}
	return b
}

// Brokers returns all registered broker addresses, sorted by cluster and address.
func (h *brokerHandlers) Brokers(ctx context.Context) ([]Broker, error) {
	v, err := h.Read(ctx, store.Routes)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 4*h.Raft.RoundTrip())
	defer cancel()
	var keys []string
	for key := range v.RegisteredBrokers() {
		keys = append(keys, key)
	}
	connections := liveness.QueryConnections(ctx, h.Raft, keys)
	out := make([]Broker, len(keys))
	for i, key := range keys {
		out[i] = brokerOf(v.State, v.RegisteredByKey(key))
		out[i].Conns = connections[key]
	}
	return out, nil
}

func sizeOfAddrs(addrs []protocol.BrokerAddr) (n int) {
	for _, a := range addrs {
		n += 16 + len(a.Addr)
	}
	return n
}
