package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"namesrv/admin/api"
	"namesrv/internal/httpapi"
)

// fakePeer imitates the HTTP API of a peer, so that tests of commands need no real server. The fields select what it
// answers.
type fakePeer struct {
	system []string // the system topics

	url      string // URL of the HTTP API
	kv       map[string]map[string]string
	notReady []string
	err      error // error of every call except Status
	block    bool
	ended    <-chan struct{} // closed at the end of the test

	putting    sync.Mutex // serializes calls of PutKV
	refusedKey string     // PutKV fails for this key

	unconfirmed bool // pretend that there is no leader when a command reads data

	joined    string // ID of the node that Join added; it becomes a voter when the members are listed again
	wasMember bool   // Join finds the node a member already
	onJoin    func(api.JoinRequest) error
	slowVote  bool         // the added node never becomes a voter
	members   []api.Member // result of Members; nil for three default members
	uuid      string       // cluster UUID in the result of Status

	brokers    []api.Broker // result of Brokers; nil for one default broker
	brokersErr error        // returned with brokers
	removals   atomic.Int32 // number of calls of Remove

	set                map[string]string
	snapshot, restored []byte
	largeTopics        bool   // pretend that a restored backup has too many topics, so that the routes are missing
	leader             string // leader in the result of Status
	findings           []api.Finding
	events             []api.Event
	effect             api.DrainEffect
	drains             atomic.Int32 // number of calls of Drain
	lost               int          // number of topics that RestoreTopics can still create; each call creates two
	plan               api.RestorePlan
	wait               *api.ElectionWait
	moves              map[api.Operation]api.KeyMoves

	options api.RestoreTopicsOptions // of the last call of RestoreTopics

	hasMoreEvents bool
	formerBrokers []string
}

// reading implements httpapi.Config.Reading, which the HTTP API calls before a command reads replicated data. If
// p.unconfirmed is set, the HTTP API marks the response as possibly stale, as a real peer does when there is no
// leader.
func (p *fakePeer) reading(ctx context.Context, unconfirmed func()) context.Context {
	if p.unconfirmed {
		unconfirmed()
	}
	return ctx
}

func (p *fakePeer) fail(ctx context.Context) error {
	if p.block {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-p.ended: // a change continues after its client has left, and closing the server waits for it
			return context.Canceled
		}
	}
	return p.err
}

func (p *fakePeer) ControllerGroups(ctx context.Context) ([]api.ReplicaGroup, error) {
	return []api.ReplicaGroup{{Name: "b", Master: 2, MasterEpoch: 3, SyncEpoch: 5, Wait: p.wait, Replicas: []api.Replica{
		{ID: 1, Address: "h:1"}, {ID: 2, Address: "h:2", Alive: true, InSync: true}}}}, p.fail(ctx)
}

func (p *fakePeer) ElectMaster(ctx context.Context, _ string, _ int64) (api.Warning, error) {
	return "", p.fail(ctx)
}

func (p *fakePeer) CleanMembers(ctx context.Context, _ string, _ []int64) error { return p.fail(ctx) }

func (p *fakePeer) NotReady() []string { return p.notReady }

func (p *fakePeer) IsReadyWhileIsolated(context.Context) bool { return false }

func (p *fakePeer) ClientAddresses() []string { return nil }

func (p *fakePeer) ServesLastKnownState() bool { return false }

func (p *fakePeer) Join(ctx context.Context, req api.JoinRequest) (api.Change, error) {
	if p.onJoin != nil {
		if err := p.onJoin(req); err != nil {
			return api.Change{}, err
		}
	}
	p.joined = req.ID
	if p.wasMember {
		return api.Change{ID: req.ID, Member: req.ID + "-6c", Outcome: api.OutcomeMember}, nil
	}
	return api.Change{ID: req.ID, Member: req.ID + "-6c", Replica: req.Replica, Outcome: api.OutcomeAdded, VotersBefore: 3, VotersAfter: 4, MajorityBefore: 2, MajorityAfter: 3, Reachable: 4}, p.fail(ctx)
}

func (p *fakePeer) Remove(ctx context.Context, id string, force bool) (api.Change, error) {
	p.removals.Add(1)
	return api.Change{ID: id, Member: id + "-3f", Outcome: api.OutcomeRemoved, VotersBefore: 3, VotersAfter: 2, MajorityBefore: 2, MajorityAfter: 2, Reachable: 2}, p.fail(ctx)
}

func (p *fakePeer) Promote(ctx context.Context, id string) (api.Change, error) {
	return api.Change{ID: id, Outcome: api.OutcomePromoted, VotersBefore: 2, VotersAfter: 3}, p.fail(ctx)
}

func (p *fakePeer) Demote(ctx context.Context, id string) (api.Change, error) {
	return api.Change{ID: id, Outcome: api.OutcomeDemoted, VotersBefore: 4, VotersAfter: 3}, p.fail(ctx)
}

func (p *fakePeer) Transfer(ctx context.Context, id string) (api.Change, error) {
	return api.Change{ID: id, Outcome: api.OutcomeLeads}, p.fail(ctx)
}

func (p *fakePeer) Members(ctx context.Context) ([]api.Member, error) {
	if p.joined != "" {
		return []api.Member{{ID: p.joined, Member: p.joined + "-6c", Peer: "ns4:9875", Voter: !p.slowVote, Reachable: true}}, p.fail(ctx)
	}
	if p.members != nil {
		return p.members, p.fail(ctx)
	}
	return []api.Member{
		{ID: "n1", Member: "n1-3f", Peer: "ns1:9875", Client: "ns1:9876", Voter: true, Leader: true, Reachable: true, LastIndex: 9},
		{ID: "n2", Member: "n2-4a", Peer: "ns2:9875", Voter: true, LastIndex: 7, Lag: 2},
		{ID: "n3", Member: "n3-5b", Peer: "ns3:9875"},
	}, p.fail(ctx)
}

func (p *fakePeer) Status(context.Context) (api.Status, error) {
	return api.Status{ID: "n1", State: "follower", Term: 3, Leader: p.leader, Cluster: p.uuid, Started: time.Unix(1700000000, 0).UTC()}, nil
}

func (p *fakePeer) Findings(context.Context, api.Object) ([]api.Finding, error) {
	return p.findings, p.err
}

func (p *fakePeer) GetKV(ctx context.Context, ns, key string) (string, bool, error) {
	value, ok := p.kv[ns][key]
	return value, ok, p.fail(ctx)
}

func (p *fakePeer) PutKV(ctx context.Context, ns, key, value string) error {
	if err := p.fail(ctx); err != nil {
		return err
	}
	p.putting.Lock()
	defer p.putting.Unlock()
	if key == p.refusedKey && key != "" {
		return &api.Error{Kind: api.KindRefused, Message: "the tables are full"}
	}
	if p.kv[ns] == nil {
		p.kv[ns] = make(map[string]string)
	}
	p.kv[ns][key] = value
	return nil
}

func (p *fakePeer) DeleteKV(ctx context.Context, ns, key string) error {
	delete(p.kv[ns], key)
	return p.fail(ctx)
}

func (p *fakePeer) ListKV(ctx context.Context, ns string) (map[string]string, bool, error) {
	values, ok := p.kv[ns]
	return values, ok, p.fail(ctx)
}

func (p *fakePeer) Topics(ctx context.Context) ([]string, error) {
	return []string{"TopicA", "bad\x1b[2Jname"}, p.fail(ctx)
}

func (p *fakePeer) Route(ctx context.Context, topic string) (json.RawMessage, bool, error) {
	return json.RawMessage(`{"brokerDatas":[{"brokerAddrs":{"10":"h:3","2":"h:2","0":"h:1"},"brokerName":"broker-a","cluster":"C"}],` +
		`"queueDatas":[{"brokerName":"broker-a","perm":4,"readQueueNums":8,"writeQueueNums":6,"topicSysFlag":0}]}`), topic == "%RETRY%g/中", p.fail(ctx)
}

func (p *fakePeer) DeleteTopic(ctx context.Context, topic, cluster string) error {
	p.kv["deleted"] = map[string]string{topic: cluster}
	return p.fail(ctx)
}

func fakeBroker(name, address string) api.Broker {
	return api.Broker{Name: name, Cluster: "C", Address: address, TimeoutMS: 120000, Registered: 42, Version: "5.5.0", Topics: 3, WriteTopics: 2, HeartbeatMS: 5000, ConnectedMS: 7200000, Peers: []string{"n1", "n2"}}
}

func (p *fakePeer) Brokers(ctx context.Context) ([]api.Broker, error) {
	if p.brokers != nil {
		return p.brokers, p.brokersErr
	}
	return []api.Broker{fakeBroker("broker-a", "h:1")}, p.fail(ctx)
}

func (p *fakePeer) Clients(ctx context.Context, topic string) (api.ClientList, error) {
	topics := []string{"TopicA", "TopicB", "TopicC", "TopicD"}
	if topic != "" {
		topics = []string{topic}
	}
	return api.ClientList{
		Clients: []api.RouteClient{{Address: "h:4242", Language: "JAVA", Version: "5.5.0", Peer: "n1", Connected: true, LastRequestMS: 5000, Topics: topics}},
		Peers:   []api.Watching{{Peer: "n1", Answered: true, Since: time.Date(2026, 1, 2, 3, 4, 5, 0, time.Local)}, {Peer: "n2"}},
	}, p.fail(ctx)
}

func (p *fakePeer) RestoreTopics(ctx context.Context, _ string, options api.RestoreTopicsOptions) (created, left int, err error) {
	p.options = options
	created = min(p.lost, 2)
	p.lost -= created
	return created, p.lost, p.fail(ctx)
}

func (p *fakePeer) ForgetLostTopics(ctx context.Context, _ string) (int, error) {
	return p.lost, p.fail(ctx)
}

func (p *fakePeer) UnknownTopics(ctx context.Context) (api.ClientList, error) {
	return p.Clients(ctx, "Typo")
}

func (p *fakePeer) UnusedTopics(ctx context.Context, period time.Duration) (api.UnusedTopics, error) {
	if period > time.Hour {
		return api.UnusedTopics{Unsure: []api.Unsure{{Peer: "n2", WatchedMS: 60_000}}}, nil
	}
	return api.UnusedTopics{Topics: []string{"TopicA"}}, p.fail(ctx)
}

func (p *fakePeer) Verdict(context.Context) (api.Verdict, error) {
	return api.Verdict{Level: api.Good, Text: "Serving, no problems found"}, p.err
}

func (p *fakePeer) DrainEffect(ctx context.Context, _ string) (api.DrainEffect, error) {
	return p.effect, p.fail(ctx)
}

func (p *fakePeer) Drain(ctx context.Context, _ string) (uint64, error) {
	p.drains.Add(1)
	return 7, p.fail(ctx)
}

func (p *fakePeer) Undrain(ctx context.Context, _ string) error { return p.fail(ctx) }

func (p *fakePeer) Writers(ctx context.Context, broker string, _ uint64) (api.Writers, error) {
	return api.Writers{Clients: 2, Undrained: broker == "undrained"}, p.fail(ctx)
}

func (p *fakePeer) WipeWrite(ctx context.Context, _ string) (int, error) { return 3, p.fail(ctx) }
func (p *fakePeer) AddWrite(ctx context.Context, _ string) (int, error)  { return 4, p.fail(ctx) }

func (p *fakePeer) Evict(ctx context.Context, address, broker string) ([]api.Broker, error) {
	return []api.Broker{fakeBroker(broker, address)}, p.fail(ctx)
}

func (p *fakePeer) AllKV(ctx context.Context) (map[string]map[string]string, error) {
	return p.kv, p.fail(ctx)
}

func (p *fakePeer) Settings(ctx context.Context) ([]api.Setting, error) {
	list := []api.Setting{{Name: "listenPort", Value: "9876", Next: "9876"}, {Name: "orderMessageEnable", Value: "true", Next: "true", Shared: true},
		{Name: "productEnvName", Value: "center", Next: "center"}}
	for i := range list {
		if value, set := p.set[list[i].Name]; set {
			list[i].Next = value
			if list[i].Shared {
				list[i].Value = value
			}
		}
	}
	return list, p.fail(ctx)
}

func (p *fakePeer) SetSettings(ctx context.Context, changes map[string]string) error {
	p.set = changes
	return p.fail(ctx)
}

func (p *fakePeer) Events(ctx context.Context, _ api.EventFilter) (api.Events, error) {
	return api.Events{Events: p.events, More: p.hasMoreEvents, FormerBrokers: p.formerBrokers}, p.fail(ctx)
}

func (p *fakePeer) NewEvents(api.EventFilter) api.Events { return api.Events{} }

func (p *fakePeer) Changed() <-chan struct{} { return nil }

func (p *fakePeer) SaveSnapshot(ctx context.Context, _ string, to io.Writer) (uint64, error) {
	if err := p.fail(ctx); err != nil {
		return 0, err
	}
	_, err := to.Write(p.snapshot)
	return 42, err
}

func (p *fakePeer) RestoreSnapshot(ctx context.Context, data []byte) (api.Restored, error) {
	p.restored = data
	return api.Restored{Addresses: 1, RoutesLeftOut: p.largeTopics}, p.fail(ctx)
}

func translate(err error) error {
	if errors.Is(err, api.ErrNoLeader) {
		return &api.Error{Kind: api.KindNoLeader, Message: err.Error()}
	}
	return err
}

// servePeer starts a fake peer and makes all commands of the test connect to it. Its HTTP API requires the given token.
func servePeer(t *testing.T, token string) *fakePeer {
	t.Helper()
	p := &fakePeer{leader: "n1", ended: t.Context().Done(), kv: map[string]map[string]string{"NS": {"k": "v", "a": "1"}}}
	server := httptest.NewServer(httpapi.NewHandler(httpapi.Config{Cluster: p, Tables: p, Access: fakeAccess{p}, Views: fakeViews{p}, Reading: p.reading, Gatherer: prometheus.NewRegistry(), Token: token,
		Changing: func(ctx context.Context, _, _ string) context.Context { return ctx }, Translate: translate,
		Pages: http.NotFoundHandler(), Timeout: 5 * time.Second, Logger: hclog.NewNullLogger()}))
	t.Cleanup(server.Close)
	p.url = server.URL
	t.Setenv("NAMESRV_ADMIN", p.url)
	return p
}

func (p *fakePeer) RestorePlan(ctx context.Context, _ string, _ api.RestoreTopicsOptions) (api.RestorePlan, error) {
	return p.plan, p.fail(ctx)
}

func (p *fakePeer) SystemTopics(ctx context.Context) ([]string, error) {
	return p.system, p.fail(ctx)
}

func (p *fakePeer) StoppedBrokers(ctx context.Context) ([]api.StoppedBroker, error) {
	return nil, p.fail(ctx)
}

func (p *fakePeer) TopicTypes(ctx context.Context, _ string) ([]api.TopicType, error) {
	return []api.TopicType{{Name: "TopicA", Type: "FIFO"}}, p.fail(ctx)
}

func (p *fakePeer) KeyMoves(ctx context.Context, op api.Operation) (api.KeyMoves, error) {
	return p.moves[op], p.fail(ctx)
}
