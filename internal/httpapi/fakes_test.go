package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/fsm/views"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeCluster implements Cluster. Its methods return the values of its fields.
type fakeCluster struct {
	lastKnown bool
	members   []api.Member
	status    api.Status
	notReady  []string
	err       error

	addresses []string
}

func (f *fakeCluster) Members(context.Context) ([]api.Member, error) { return f.members, f.err }
func (f *fakeCluster) Status(context.Context) (api.Status, error)    { return f.status, f.err }
func (f *fakeCluster) Findings(context.Context, api.Object) ([]api.Finding, error) {
	return []api.Finding{{Rule: "no-master", Title: "Broker b has no master"}}, f.err
}
func (f *fakeCluster) NotReady() []string { return f.notReady }

func (f *fakeCluster) IsReadyWhileIsolated(context.Context) bool { return false }

func (f *fakeCluster) ClientAddresses() []string { return f.addresses }

func (f *fakeCluster) ServesLastKnownState() bool { return f.lastKnown }

func (f *fakeCluster) Join(_ context.Context, req api.JoinRequest) (api.Change, error) {
	return api.Change{ID: req.ID, Member: req.ID + "-" + req.Address, Outcome: api.OutcomeAdded, VotersAfter: 4}, f.err
}

func (f *fakeCluster) Remove(_ context.Context, id string, force bool) (api.Change, error) {
	return api.Change{ID: id, Outcome: fmt.Sprint(api.OutcomeRemoved, force), Warnings: []string{id + " still runs"}}, f.err
}

func (f *fakeCluster) Promote(_ context.Context, id string) (api.Change, error) {
	return api.Change{ID: id, Outcome: api.OutcomePromoted, VotersBefore: 3, VotersAfter: 4}, f.err
}

func (f *fakeCluster) Demote(_ context.Context, id string) (api.Change, error) {
	return api.Change{ID: id, Outcome: api.OutcomeDemoted, VotersBefore: 4, VotersAfter: 3}, f.err
}

func (f *fakeCluster) Transfer(_ context.Context, id string) (api.Change, error) {
	return api.Change{ID: id, Outcome: api.OutcomeLeads}, f.err
}

// fakeTables implements Tables and stores KV entries in memory. Optionally, every call blocks until its context ends.
type fakeTables struct {
	mu      sync.Mutex // guards the fields below
	kv      map[string]map[string]string
	deleted []string
	brokers []api.Broker
	route   string
	err     error
	block   bool

	set      map[string]string
	restored []string

	filter  api.EventFilter // filter of the last call of NewEvents
	events  []api.Event     // history of the cluster "u1"
	changed chan struct{}   // closed when events changes

	saving chan struct{} // if not nil, SaveSnapshot waits until this channel is closed
}

func (f *fakeTables) fail(ctx context.Context) error {
	if f.block {
		<-ctx.Done()
		return ctx.Err()
	}
	return f.err
}

func (f *fakeTables) GetKV(ctx context.Context, ns, key string) (string, bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	value, ok := f.kv[ns][key]
	return value, ok, f.fail(ctx)
}

func (f *fakeTables) PutKV(ctx context.Context, ns, key, value string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.fail(ctx); err != nil {
		return err
	}
	if f.kv[ns] == nil {
		f.kv[ns] = make(map[string]string)
	}
	f.kv[ns][key] = value
	return nil
}

func (f *fakeTables) DeleteKV(ctx context.Context, ns, key string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.kv[ns], key)
	return f.fail(ctx)
}

func (f *fakeTables) ListKV(ctx context.Context, ns string) (map[string]string, bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	values, ok := f.kv[ns]
	return values, ok, f.fail(ctx)
}

func (f *fakeTables) ControllerGroups(ctx context.Context) ([]api.ReplicaGroup, error) {
	return []api.ReplicaGroup{{Name: "b", Master: 1}}, f.fail(ctx)
}

func (f *fakeTables) ElectMaster(ctx context.Context, _ string, _ int64) (api.Warning, error) {
	return "messages may have been lost", f.fail(ctx)
}

func (f *fakeTables) CleanMembers(ctx context.Context, _ string, _ []int64) error {
	return f.fail(ctx)
}

func (f *fakeTables) Topics(ctx context.Context) ([]string, error) { return nil, f.fail(ctx) }

func (f *fakeTables) Route(ctx context.Context, topic string) (json.RawMessage, bool, error) {
	return json.RawMessage(f.route), f.route != "", f.fail(ctx)
}

func (f *fakeTables) DeleteTopic(ctx context.Context, topic, cluster string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.deleted = append(f.deleted, cluster+"|"+topic)
	return f.fail(ctx)
}

func (f *fakeTables) Clients(_ context.Context, topic string) (api.ClientList, error) {
	return api.ClientList{Clients: []api.RouteClient{{Address: "10.0.0.7:4242", Topics: []string{topic}}}}, nil
}

func (f *fakeTables) Brokers(ctx context.Context) ([]api.Broker, error) {
	return f.brokers, f.fail(ctx)
}

func (f *fakeTables) RestoreTopics(ctx context.Context, broker string, _ api.RestoreTopicsOptions) (created, left int, err error) {
	return len(broker), 1, f.fail(ctx)
}

func (f *fakeTables) ForgetLostTopics(ctx context.Context, broker string) (int, error) {
	return len(broker), f.fail(ctx)
}

func (f *fakeTables) UnknownTopics(context.Context) (api.ClientList, error) {
	return api.ClientList{}, nil
}

func (f *fakeTables) UnusedTopics(context.Context, time.Duration) (api.UnusedTopics, error) {
	return api.UnusedTopics{}, nil
}

func (f *fakeTables) Drain(ctx context.Context, _ string) (uint64, error) { return 7, f.fail(ctx) }
func (f *fakeTables) Undrain(ctx context.Context, _ string) error         { return f.fail(ctx) }

func (f *fakeTables) Writers(ctx context.Context, _ string, index uint64) (api.Writers, error) {
	return api.Writers{Clients: int(index)}, f.fail(ctx)
}

func (f *fakeTables) WipeWrite(ctx context.Context, broker string) (int, error) {
	return len(broker), f.fail(ctx)
}

func (f *fakeTables) AddWrite(ctx context.Context, broker string) (int, error) {
	return -len(broker), f.fail(ctx)
}

func (f *fakeTables) Evict(ctx context.Context, address, broker string) ([]api.Broker, error) {
	return []api.Broker{{Name: broker, Address: address}}, f.fail(ctx)
}

func (f *fakeTables) AllKV(ctx context.Context) (map[string]map[string]string, error) {
	return f.kv, f.fail(ctx)
}

func (f *fakeTables) Settings(ctx context.Context) ([]api.Setting, error) {
	return []api.Setting{{Name: "a", Value: "1", Next: "2", Shared: true}}, f.fail(ctx)
}

func (f *fakeTables) SetSettings(ctx context.Context, changes map[string]string) error {
	f.set = changes
	return f.fail(ctx)
}

func (f *fakeTables) Events(ctx context.Context, filter api.EventFilter) (api.Events, error) {
	return f.NewEvents(filter), f.fail(ctx)
}

func (f *fakeTables) NewEvents(filter api.EventFilter) api.Events {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.filter = filter
	found := api.Events{Cluster: "u1", Index: filter.After}
	if filter.Cluster != "" && filter.Cluster != "u1" {
		found.Index, found.Reset = 0, true
	}
	for _, e := range f.events {
		if e.Index > filter.After && !found.Reset {
			found.Events = append(found.Events, e)
		}
		found.Index = max(found.Index, e.Index)
	}
	return found
}

func (f *fakeTables) Changed() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.changed
}

// add adds several events to the history, all with the same log index.
func (f *fakeTables) add(index uint64, count int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for i := range count {
		f.events = append(f.events, api.Event{Index: index, Title: fmt.Sprint(index, "/", i)})
	}
	close(f.changed)
	f.changed = make(chan struct{})
}

func (f *fakeTables) SaveSnapshot(ctx context.Context, cluster string, to io.Writer) (uint64, error) {
	if err := f.fail(ctx); err != nil {
		return 0, err
	}
	_, err := io.WriteString(to, "tables\x00"+cluster)
	if f.saving != nil {
		<-f.saving
	}
	return 7, err
}

func (f *fakeTables) RestoreSnapshot(ctx context.Context, data []byte) (api.Restored, error) {
	f.restored = append(f.restored, string(data))
	return api.Restored{Addresses: len(data)}, f.fail(ctx)
}

// fixture is a running HTTP server with a fake cluster, fake tables and a log in memory.
type fixture struct {
	cluster *fakeCluster
	tables  *fakeTables
	handler http.Handler
	url     string
	log     *logText
}

type logText struct {
	mu   sync.Mutex // guards the field text
	text strings.Builder
}

func (l *logText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *logText) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// noViews is the AddressViews of a cluster without views.
type noViews struct{ AddressViews }

func (noViews) Port(string) int { return 0 }

func (noViews) ListenerAddresses(string) []string { return nil }
func (noViews) Known() *views.Set                 { return nil }

func testConfig(cluster Cluster, tables Tables) Config {
	return Config{Cluster: cluster, Tables: tables, Views: noViews{}, Gatherer: prometheus.NewRegistry(), Pages: http.NotFoundHandler(), Timeout: 5 * time.Second,
		Translate: func(err error) error {
			if errors.Is(err, api.ErrNoLeader) {
				return failure(api.KindNoLeader, "%v", err)
			}
			return err
		},
		Reading:  func(ctx context.Context, _ func()) context.Context { return ctx },
		Changing: func(ctx context.Context, _, _ string) context.Context { return ctx },
		Resolve:  net.DefaultResolver.LookupNetIP,
		Logger:   hclog.NewNullLogger()}
}

// serve starts an HTTP server for a test. If modifyConfig is not nil, it can change the configuration before the start.
func serve(t *testing.T, modifyConfig func(*Config)) *fixture {
	t.Helper()
	f := &fixture{
		cluster: &fakeCluster{},
		tables:  &fakeTables{kv: make(map[string]map[string]string), changed: make(chan struct{})},
		log:     &logText{},
	}
	registry := prometheus.NewRegistry()
	gauge := prometheus.NewGauge(prometheus.GaugeOpts{Name: "namesrv_test_gauge", Help: "For this test."})
	registry.MustRegister(gauge)
	cfg := testConfig(f.cluster, f.tables)
	cfg.Gatherer, cfg.Logger = registry, hclog.New(&hclog.LoggerOptions{Output: f.log})
	if modifyConfig != nil {
		modifyConfig(&cfg)
	}
	f.handler = NewHandler(cfg)
	server := httptest.NewServer(f.handler)
	t.Cleanup(server.Close)
	f.url = server.URL
	return f
}

func (f *fixture) client(t *testing.T, token string) *client.Client {
	t.Helper()
	client, err := client.New(client.Config{URL: f.url, Token: token})
	if err != nil {
		t.Fatalf("NewClient: %v", err)
	}
	return client
}

func (f *fakeCluster) Verdict(context.Context) (api.Verdict, error) { return api.Verdict{}, f.err }

func (f *fakeTables) DrainEffect(ctx context.Context, _ string) (api.DrainEffect, error) {
	return api.DrainEffect{}, f.fail(ctx)
}

func (f *fakeTables) RestorePlan(ctx context.Context, _ string, _ api.RestoreTopicsOptions) (api.RestorePlan, error) {
	return api.RestorePlan{}, f.fail(ctx)
}

func (f *fakeTables) SystemTopics(ctx context.Context) ([]string, error) {
	return []string{"TBW102"}, f.fail(ctx)
}

func (f *fakeTables) StoppedBrokers(ctx context.Context) ([]api.StoppedBroker, error) {
	return nil, f.fail(ctx)
}

func (f *fakeTables) TopicTypes(ctx context.Context, _ string) ([]api.TopicType, error) {
	return []api.TopicType{{Name: "TopicA", Type: "FIFO"}}, f.fail(ctx)
}

func (f *fakeTables) KeyMoves(ctx context.Context, _ api.Operation) (api.KeyMoves, error) {
	return api.KeyMoves{}, f.fail(ctx)
}
