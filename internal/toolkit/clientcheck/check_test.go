package clientcheck

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/internal/util/sysio"
	"namesrv/remoting/protocol"
)

type handler func(*protocol.Command) (*protocol.Command, error)

// network has a handler for each address. All other addresses drop packets.
type network struct {
	hosts map[string]handler

	mu            sync.Mutex // guards the fields below
	running, most int
}

func (n *network) InvokeSync(ctx context.Context, addr string, request *protocol.Command) (*protocol.Command, error) {
	n.count(1)
	defer n.count(-1)
	if serve := n.hosts[addr]; serve != nil && ctx.Err() == nil {
		return serve(request)
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func (n *network) count(change int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.running += change
	n.most = max(n.most, n.running)
}

func groupAt(name, addr string) protocol.BrokerData {
	return protocol.BrokerData{Name: name, Cluster: "c", Addrs: []protocol.BrokerAddr{{ID: 0, Addr: addr}}}
}

var open = protocol.QueueData{Read: 8, Write: 8, Perm: 6}

// nameServer has the topic "orders" on the given groups, and responds in the old dialect of JSON.
func nameServer(queues protocol.QueueData, groups ...protocol.BrokerData) handler {
	return func(request *protocol.Command) (*protocol.Command, error) {
		if request.Code == protocol.GetBrokerClusterInfo {
			var table []string
			for _, g := range groups {
				const format = `%[1]q:{"brokerAddrs":{%[3]d:%[2]q},"brokerName":%[1]q,"cluster":"c"}`
				table = append(table, fmt.Sprintf(format, g.Name, g.Addrs[0].Addr, g.Addrs[0].ID))
			}
			return &protocol.Command{Body: []byte(`{"brokerAddrTable":{` + strings.Join(table, ",") + `}}`)}, nil
		}
		if request.ExtFields["topic"] != "orders" || len(groups) == 0 {
			return &protocol.Command{Code: protocol.TopicNotExist}, nil
		}
		route := protocol.TopicRoute{Brokers: groups}
		for _, g := range groups {
			own := queues // the handler runs concurrently
			own.BrokerName = g.Name
			route.Queues = append(route.Queues, own)
		}
		return &protocol.Command{Body: route.AppendJSON(nil, protocol.Legacy)}, nil
	}
}

func brokerWith(settings string, topics ...string) handler {
	return func(request *protocol.Command) (*protocol.Command, error) {
		if request.Code == protocol.GetTopicStats && !slices.Contains(topics, request.ExtFields["topic"]) {
			return &protocol.Command{Code: protocol.TopicNotExist}, nil
		}
		return &protocol.Command{Body: []byte(settings)}, nil
	}
}

func rejecting(code protocol.Code) handler {
	return func(*protocol.Command) (*protocol.Command, error) { return &protocol.Command{Code: code}, nil }
}

func failing(err error) handler {
	return func(*protocol.Command) (*protocol.Command, error) { return nil, err }
}

// changing responds like before during the first round of queries.
func changing(before, after handler) handler {
	until := sync.OnceValue(func() time.Time { return time.Now().Add(settleTime / 2) })
	return func(request *protocol.Command) (*protocol.Command, error) {
		if time.Now().Before(until()) {
			return before(request)
		}
		return after(request)
	}
}

func configFor(t *testing.T, list, topics string, n *network) Config {
	t.Helper()
	addrs, err := ParseList(list)
	if err != nil {
		t.Fatal(err)
	}
	return Config{List: list, NameServers: addrs, Topics: strings.Fields(topics), Transport: n, Network: new(Network)}
}

func TestRun(t *testing.T) {
	a, moved := groupAt("a", "a:1"), groupAt("a", "moved:1")
	masterless := groupAt("a", "a:1")
	masterless.Addrs[0].ID = 1
	refused := failing(&net.OpError{Op: "dial", Err: sysio.ECONNREFUSED})
	all := func(h handler) map[string]handler { return map[string]handler{"ns1:1": h, "ns2:1": h} }
	for name, tt := range map[string]struct {
		hosts  map[string]handler // besides the healthy ones
		topics string
		want   string // the statuses of all checks
		says   string
	}{
		"healthy":           {nil, "orders", "ok ok ok ok ok ok", "orders has a route with writable"},
		"all brokers":       {nil, "", "ok ok ok ok", "master a at a:1 responds"},
		"no brokers":        {all(nameServer(open)), "", "ok ok ok failed", "namesrvAddr"},
		"firewall":          {map[string]handler{"ns1:1": nil}, "orders", "failed ok ok ok ok", "firewall"},
		"stopped server":    {all(refused), "orders", "failed failed", "the address has not moved"},
		"server needs TLS":  {all(failing(io.EOF)), "", "failed failed", "--tls"},
		"server denies":     {all(rejecting(protocol.NoPermission)), "", "failed failed", "--access-key"},
		"not a name server": {all(rejecting(protocol.RequestCodeNotSupported)), "", "failed failed", "broker's port"},
		"disagreement": {map[string]handler{"ns2:1": nameServer(open)},
			"orders", "ok ok failed ok ok ok", "disagree about topic orders"},
		"changing route": {map[string]handler{"ns2:1": changing(nameServer(open), nameServer(open, a))},
			"orders", "ok ok ok ok ok ok", "agree"},
		"failover": {map[string]handler{"a:1": refused, "ns1:1": changing(nameServer(open, a), nameServer(open, moved)),
			"ns2:1": changing(nameServer(open, a), nameServer(open, moved))}, "", "ok ok ok skipped skipped",
			"has left the routes during the check } {broker moved:1 skipped master a at moved:1 has entered"},
		"no master":    {all(nameServer(open, masterless)), "", "ok ok ok warning failed ok", "a has no master"},
		"invalid name": {nil, "订单", "ok ok ok failed", "not a valid topic name"},
		"no route":     {nil, "typo", "ok ok ok failed", "mqadmin updateTopic -n 'ns1:1;ns2:1' -c c -t typo"},
		"read-only": {all(nameServer(protocol.QueueData{Read: 8, Write: 8, Perm: 4}, a)),
			"orders", "ok ok ok failed ok ok", "namesrv topic explain orders"},
		"write-only": {all(nameServer(protocol.QueueData{Read: 8, Write: 8, Perm: 2}, a)),
			"orders", "ok ok ok failed ok ok", "-b a:1 -t orders -r 8 -w 8 -o false -p 6"},
		"fewer read queues": {all(nameServer(protocol.QueueData{Read: 4, Write: 8, Perm: 6}, a)),
			"orders", "ok ok ok failed ok ok", "only 4 read queues"},
		"inner address": {map[string]handler{"a:1": nil}, "orders", "ok ok ok ok failed skipped", "brokerIP1"},
		"other broker":  {map[string]handler{"a:1": brokerWith("brokerName=b")}, "", "ok ok ok failed", "is really b"},
		"slave": {map[string]handler{"a:1": brokerWith("brokerName=a\nbrokerRole=SLAVE")},
			"", "ok ok ok failed", "is really a slave"},
		"broker's ACL": {map[string]handler{"a:1": rejecting(protocol.NoPermission)},
			"orders", "ok ok ok ok ok skipped skipped", "ACL denies"},
		"master lacks it": {map[string]handler{"a:1": brokerWith("brokerName=a")},
			"orders", "ok ok ok ok ok failed", "namesrv topic restore a"},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := &network{hosts: all(nameServer(open, a))}
			n.hosts["a:1"] = brokerWith("brokerName=a", "orders")
			maps.Copy(n.hosts, tt.hosts)
			results := Run(t.Context(), configFor(t, "ns1:1;ns2:1", tt.topics, n))
			var statuses []string
			for _, r := range results {
				statuses = append(statuses, string(r.Status))
			}
			if got := strings.Join(statuses, " "); got != tt.want || !strings.Contains(fmt.Sprint(results), tt.says) {
				t.Errorf("%s: got %s, want %s and %q: %+v", name, got, tt.want, tt.says, results)
			}
		})
	}
}

// TestSilentFleet has one name server and all brokers drop packets. Brokers that get no turn must not count as failed.
func TestSilentFleet(t *testing.T) {
	for brokers, wantFailed := range map[int]int{400: 400, 2000: 2 * maxBrokers} {
		synctest.Test(t, func(t *testing.T) {
			var groups []protocol.BrokerData
			for i := range brokers {
				groups = append(groups, groupAt(fmt.Sprint("b", i), fmt.Sprintf("b%d:1", i)))
			}
			n, began := &network{hosts: map[string]handler{"ns1:1": nameServer(open, groups...)}}, time.Now()
			results := Run(t.Context(), configFor(t, "ns1:1;silent:1", "", n))
			failed := slices.DeleteFunc(results, func(r Result) bool { return r.Check != "broker" || !isFailed(r) })
			if took := time.Since(began); took >= 10*time.Second || n.most > maxBrokers || len(failed) != wantFailed {
				t.Errorf("%d brokers: %d failed after %v, with %d requests at once", brokers, len(failed), took, n.most)
			}
		})
	}
}
