package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/internal/diagnose/advice"
	"namesrv/internal/diagnose/verdict"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
	"namesrv/server/config"
)

// tablesService implements Tables, which gives the HTTP API access to the replicated data. It inherits most methods
// from nameserver.Service.
type tablesService struct {
	*nameserver.Service
	cfg     *config.Config
	tables  *store.Tables
	node    *cluster.Node
	version string // program version for the header of backups
}

func (v *tablesService) Brokers(ctx context.Context) ([]api.Broker, error) {
	brokers, err := v.Service.Brokers(ctx)
	return v.shownBrokers(brokers), err
}

func (v *tablesService) shownBrokers(brokers []nameserver.Broker) []api.Broker {
	out := make([]api.Broker, len(brokers))
	topics := v.tables.Overlay.State().CountTopics()
	for i, b := range brokers {
		out[i] = api.Broker{Name: b.RegisteredBroker.Broker, Cluster: b.Cluster, Zone: b.Zone, ActingMaster: b.Acting, ID: b.ID, Address: b.Addr,
			TimeoutMS: b.Timeout.Milliseconds(), Registered: b.LogIndex,
			DataVersion: api.DataVersion{StateVersion: b.DataVersion.StateVersion, Timestamp: b.DataVersion.Timestamp, Counter: b.DataVersion.Counter},
			HeartbeatMS: -1, ConnectedMS: -1, Topics: topics[b.RegisteredBroker.Broker].All, WriteTopics: topics[b.RegisteredBroker.Broker].Write}
		if v.tables.State().IsDrained(b.RegisteredBroker.Broker) {
			out[i].Drained, out[i].WriteTopics = true, 0
		}
		addConnections(&out[i], b.Conns)
	}
	return out
}

// addConnections adds the connections of a broker to its description b, which the HTTP API returns. The broker can be
// connected to several peers. The RocketMQ version and the times in b are those of the connection over which the broker
// has sent its latest request.
func addConnections(b *api.Broker, conns []liveness.Connection) {
	for _, c := range conns {
		b.Peers = append(b.Peers, cluster.NodeID(c.Member))
		if c.Unreachable != "" {
			b.Unreachable = append(b.Unreachable, api.Unreachable{Peer: cluster.NodeID(c.Member), Reason: c.Unreachable})
		}
		if seen := c.Seen.Milliseconds(); b.HeartbeatMS < 0 || seen < b.HeartbeatMS {
			b.HeartbeatMS, b.ConnectedMS, b.Version = seen, c.Open.Milliseconds(), protocol.VersionName(c.Version)
		}
	}
}

func (v *tablesService) DrainEffect(ctx context.Context, broker string) (api.DrainEffect, error) {
	state, err := v.Service.UpToDate(ctx)
	if err != nil {
		return api.DrainEffect{}, err
	}
	if state.BrokerGroup(broker) == nil {
		return api.DrainEffect{}, fmt.Errorf("no broker %q: %w", broker, nameserver.ErrAbsent)
	}
	return verdict.Drain(state, broker), nil
}

func (v *tablesService) Evict(ctx context.Context, address, broker string) ([]api.Broker, error) {
	evicted, err := v.Service.Evict(ctx, address, broker)
	return v.shownBrokers(evicted), err
}

func (v *tablesService) RestoreTopics(ctx context.Context, broker string,
	options api.RestoreTopicsOptions) (created, left int, err error) {
	created, left, err = v.Service.RestoreTopics(ctx, broker, restoreOptions(options))
	return created, left, advice.AddOnCertificate(err)
}

func (v *tablesService) GetKV(ctx context.Context, namespace, key string) (string, bool, error) {
	value, found, err := v.Service.GetKV(ctx, namespace, key)
	return value, found, v.preferRemoval(ctx, err)
}

func (v *tablesService) ListKV(ctx context.Context, namespace string) (map[string]string, bool, error) {
	values, found, err := v.Service.ListKV(ctx, namespace)
	return values, found, v.preferRemoval(ctx, err)
}

// preferRemoval replaces ErrOldKV, which suggests that the cluster is down, with the error that explains a removal.
func (v *tablesService) preferRemoval(ctx context.Context, err error) error {
	if !errors.Is(err, store.ErrOldKV) || !v.node.SeemsRemoved() {
		return err
	}
	_, removal := v.node.ReadIndex(ctx)
	return cmp.Or(removal, err)
}

// Translate converts errors of the packages cluster and nameserver to errors of the HTTP API.
func Translate(err error) error {
	var problem *cluster.Error
	waiting := errors.As(err, &problem) && problem.Reason == cluster.NotAdmitted
	unreachable := problem != nil && (problem.Reason == cluster.UnknownHost || problem.Reason == cluster.Unreachable)
	err = advice.Add(err)
	switch {
	case waiting:
		return &api.Error{Kind: api.KindWaiting, Message: err.Error()}
	case errors.Is(err, cluster.ErrNoLeader):
		return &api.Error{Kind: api.KindNoLeader, Message: err.Error()}
	case errors.Is(err, nameserver.ErrAbsent):
		return &api.Error{Kind: api.KindNotFound, Message: err.Error()}
	case errors.Is(err, store.ErrRefused), errors.Is(err, cluster.ErrRefused), errors.Is(err, cluster.ErrTooNew):
		return &api.Error{Kind: api.KindRefused, Message: err.Error(), Unreachable: unreachable}
	case errors.Is(err, cluster.ErrUnknownOutcome):
		return &api.Error{Kind: api.KindTimeout, Message: err.Error()}
	}
	return err
}
