package nameserver

import (
	"context"
	"fmt"
	"slices"

	"namesrv/fsm"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// Bits of topicSysFlag, from RocketMQ's TopicSysFlag.
const (
	unitFlag    = 1
	unitSubFlag = 2
)

const remarkDisabled = "disable"

// topicHandlers lists topics, and creates and deletes them.
type topicHandlers struct {
	created func(broker, topic string) // see register.Handlers.TopicCreated
	*store.Store
	audit    *auditLog
	all      store.SharedBody // cached body of the last response to GET_ALL_TOPIC_LIST_FROM_NAMESERVER
	filtered store.SharedBody // cached list of the topics of one cluster, or of unit topics
}

// listIf answers a request for a list of topics, or refuses it if a setting has disabled such lists.
func (h *topicHandlers) listIf(ctx context.Context, enabled func(fsm.ClusterSettings) bool, build func(store.ReadResult) []byte) *protocol.Command {
	v, err := h.Read(ctx, store.Routes)
	if err != nil {
		return store.ReadFailure(err)
	}
	if !enabled(v.Settings()) {
		return reply.Failure(remarkDisabled)
	}
	return reply.WithList(build(v), "namesrv topic list")
}

// allTopics answers GET_ALL_TOPIC_LIST_FROM_NAMESERVER.
func (h *topicHandlers) allTopics(ctx context.Context, _ *remoting.Conn, _ *protocol.Command) *protocol.Command {
	return h.listIf(ctx, func(o fsm.ClusterSettings) bool { return o.EnableAllTopicList }, func(v store.ReadResult) []byte {
		return h.all.Get(v.Source, topicsCacheKey("all"), func(st *fsm.State) []byte { return protocol.AppendTopicList(nil, topicNames(st), "") })
	})
}

// topicsCacheKey is for store.SharedBody.get. It describes a named list that depends only on the table of topics.
func topicsCacheKey(name string) func(*fsm.State) store.BodyCacheKey {
	return func(st *fsm.State) store.BodyCacheKey {
		return store.BodyCacheKey{Topics: st.TopicsRevision(), Name: name}
	}
}

func topicNames(st *fsm.State) []string {
	var names []string
	for t := range st.Topics() {
		names = append(names, t.Name)
	}
	return names
}

// topicsByCluster answers GET_TOPICS_BY_CLUSTER. The list of an unknown cluster is empty.
func (h *topicHandlers) topicsByCluster(ctx context.Context, _ *remoting.Conn, req *protocol.Command) *protocol.Command {
	cluster := req.ExtFields["cluster"]
	return h.listIf(ctx, topicListEnabled, func(v store.ReadResult) []byte {
		if len(v.ClusterBrokers(cluster)) == 0 {
			return protocol.AppendTopicList(nil, nil, "")
		}
		cacheKeyOf := func(st *fsm.State) store.BodyCacheKey {
			return store.BodyCacheKey{Topics: st.TopicsRevision(), Brokers: st.GroupsRevision(), Name: "cluster " + cluster}
		}
		return h.filtered.Get(v.Source, cacheKeyOf, func(st *fsm.State) []byte {
			return protocol.AppendTopicList(nil, st.TopicsOf(st.ClusterBrokers(cluster)), "")
		})
	})
}

func topicListEnabled(o fsm.ClusterSettings) bool { return o.EnableTopicList }

// unitTopics answers the three requests for lists of unit topics. A flag marks these topics, and each broker registers
// its own value of the flag. The Apache name server uses the value of an arbitrary broker. This server uses that of the
// first broker by name, so that all peers give the same response.
func (h *topicHandlers) unitTopics(kind string, match func(flag int32) bool) remoting.Handler {
	return func(ctx context.Context, _ *remoting.Conn, _ *protocol.Command) *protocol.Command {
		return h.listIf(ctx, topicListEnabled, func(v store.ReadResult) []byte {
			return h.filtered.Get(v.Source, topicsCacheKey(kind), func(st *fsm.State) []byte {
				var names []string
				for t := range st.Topics() {
					if match(t.Queues[0].Settings.SysFlag) {
						names = append(names, t.Name)
					}
				}
				return protocol.AppendTopicList(nil, names, "")
			})
		})
	}
}

// systemTopics answers GET_SYSTEM_TOPIC_LIST_FROM_NS. The response contains the names of all clusters and brokers,
// because each has a system topic with its name. It also contains the address of a broker, which knows the other system
// topics. The address is that of a master if there is one.
func (h *topicHandlers) systemTopics(ctx context.Context, c *remoting.Conn, _ *protocol.Command) *protocol.Command {
	v, err := h.Read(ctx, store.Routes)
	if err != nil {
		return store.ReadFailure(err)
	}
	view := store.AddressViewOf(v.State, c)
	body := h.BuildBody(ctx, reply.MaxName*v.Counts().Brokers, func() []byte { return systemTopicList(v.Source.State(), view) })
	if body == nil {
		return reply.FailureOf(reply.ErrBusy)
	}
	return reply.WithBody(body)
}

func systemTopicList(st *fsm.State, view string) []byte {
	var names []string
	for _, c := range st.Clusters() {
		names = append(names, c.Name)
	}
	addr, master := "", false
	for g := range st.BrokerGroups() {
		names = append(names, g.Name)
		if a, ok := g.Addr(0); ok && !master {
			addr, master = st.AddressIn(view, st.RegisteredIn(g, a)), true
		} else if addr == "" && len(g.Addrs) > 0 {
			addr = st.AddrsIn(view, g)[0].Addr
		}
	}
	return protocol.AppendTopicList(nil, slices.Compact(names), addr)
}

// deleteTopic answers DELETE_TOPIC_IN_NAMESRV. It succeeds also when the topic does not exist.
func (h *topicHandlers) deleteTopic(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	topic, ok := req.Field("topic")
	if !ok {
		return reply.Failure("the header has no topic")
	}
	cluster := req.ExtFields["clusterName"]
	err := h.DeleteTopic(ctx, topic, cluster)
	h.audit.record("delete topic", c, err, "topic", topic, "cluster", cluster)
	res := *reply.ToChange(unlessAbsent(err))
	if res.Code != protocol.Success { // mqadmin has already deleted the topic at the brokers
		res.Remark += ". If the brokers have deleted the topic, its route stays until you repeat this command when the name servers can store changes again"
	}
	return &res
}

// DeleteTopic removes a topic from one cluster, or from all if no cluster is given. It also forgets that brokers have lost
// the topic. The error is ErrAbsent if the topic does not exist there.
func (h *topicHandlers) DeleteTopic(ctx context.Context, topic, cluster string) error {
	gone := func(st *fsm.State) bool {
		if len(st.ForgottenByDeletion(topic, cluster)) > 0 {
			return false
		}
		t := st.Topic(topic)
		if t == nil || cluster == "" {
			return t == nil
		}
		return !slices.ContainsFunc(t.Queues, func(q *fsm.QueueEntry) bool {
			g := st.BrokerGroup(q.Broker)
			return g != nil && g.Cluster == cluster
		})
	}
	_, err := h.UpToDate(ctx)
	isAbsent := err == nil && gone(h.State())
	mayBeInJournal := len(topic)+len(cluster) <= 2*reply.MaxName
	if !isAbsent || mayBeInJournal {
		_, err = h.ChangeOrFail(ctx, fsm.DeleteTopic(topic, cluster), gone)
	}
	switch {
	case err != nil || !isAbsent:
		return err
	case cluster != "":
		return fmt.Errorf("no topic %.1024q in cluster %.1024q: %w", topic, cluster, ErrAbsent)
	}
	return fmt.Errorf("no topic %.1024q: %w", topic, ErrAbsent)
}

// Topics returns the names of all topics that have a route, sorted.
func (h *topicHandlers) Topics(ctx context.Context) ([]string, error) {
	v, err := h.Read(ctx, store.Routes)
	if err != nil {
		return nil, err
	}
	return topicNames(v.State), nil
}

// registerTopic answers REGISTER_TOPIC_IN_NAMESRV. Either all queues of the request are registered or none. Nothing is
// registered if one of the brokers is unknown. The response is success nevertheless, because brokers expect it.
func (h *topicHandlers) registerTopic(ctx context.Context, c *remoting.Conn, req *protocol.Command) *protocol.Command {
	topic, ok := req.Field("topic")
	if !ok || topic == "" {
		return reply.Failure("the header has no topic")
	}
	if err := reply.CheckNames(req, "topic"); err != nil {
		return reply.Failure(err.Error())
	}
	queues, err := protocol.DecodeQueueDatas(req.Body)
	if err != nil {
		return reply.Failure(err.Error())
	}
	if len(queues) == 0 {
		return reply.Success
	}
	for _, q := range queues {
		h.created(q.BrokerName, topic)
	}
	isStored := func(st *fsm.State) bool { return hasQueues(st, topic, queues) }
	res, err := h.OrJournal(ctx, queues[0].BrokerName, "", func(ctx context.Context, s *store.Store) (fsm.Result, error) {
		return s.ChangeOrFail(ctx, fsm.RegisterTopic(topic, queues), isStored)
	})
	if err != nil || res.Changed {
		h.audit.record("register topic", c, err, "topic", topic)
	}
	return reply.ToChange(err)
}

func hasQueues(st *fsm.State, topic string, queues []protocol.QueueData) bool {
	t := st.Topic(topic)
	return t != nil && !slices.ContainsFunc(queues, func(q protocol.QueueData) bool {
		s := t.Queue(q.BrokerName)
		return s == nil || *s != fsm.QueueSettings{Read: q.Read, Write: q.Write, Perm: q.Perm, SysFlag: q.SysFlag}
	})
}
