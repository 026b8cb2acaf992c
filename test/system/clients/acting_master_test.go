//go:build system || long

package clients

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/goclient"
	"namesrv/test/system/harness"
)

const (
	actingCluster = "acting"
	actingBroker  = "group"
	actingTopic   = "acting-topic"
	viewInterval  = 50 * time.Millisecond
	actingTimeout = time.Minute // longest wait until all servers show a change
)

// groupView contains the responses of a name server to four requests about one broker group. The texts are normalized,
// so that the responses of two servers can be compared.
type groupView struct{ Route, LegacyRoute, Brokers, Members string }

func readView(ctx context.Context, addr string) (groupView, error) {
	var v groupView
	for _, q := range []struct {
		to      *string
		request *rocketmq.Frame
	}{
		{&v.Route, rocketmq.RouteOf(actingTopic)},
		{&v.LegacyRoute, rocketmq.LegacyRouteOf(actingTopic)},
		{&v.Brokers, rocketmq.ClusterInfo()},
		{&v.Members, rocketmq.MemberGroupOf(actingCluster, actingBroker)},
	} {
		response, err := rocketmq.Query(ctx, addr, q.request)
		if err != nil {
			return v, err
		}
		if *q.to, err = normalize(response); err != nil {
			return v, err
		}
	}
	return v, nil
}

// bareKey matches a number as the key of a JSON object. RocketMQ writes such keys without quotes for old clients.
var bareKey = regexp.MustCompile(`([{,])(-?[0-9]+):`)

// normalize returns the body of a response as standard JSON with sorted lists.
func normalize(response *rocketmq.Frame) (string, error) {
	if response.Code != rocketmq.Success {
		return fmt.Sprintf("code %d: %s", response.Code, response.Remark), nil
	}
	var v any
	if err := json.Unmarshal(bareKey.ReplaceAll(response.Body, []byte(`$1"$2":`)), &v); err != nil {
		return "", fmt.Errorf("%w: %s", err, response.Body)
	}
	b, err := json.Marshal(sortLists(v))
	return string(b), err
}

// sortLists sorts all lists in a JSON value.
func sortLists(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for key, value := range v {
			v[key] = sortLists(value)
		}
	case []any:
		for i, value := range v {
			v[i] = sortLists(value)
		}
		slices.SortFunc(v, func(a, b any) int { return slices.Compare([]byte(fmt.Sprint(a)), []byte(fmt.Sprint(b))) })
	}
	return v
}

// viewHistory repeatedly requests the data of a broker group from one name server. It stores each response that differs
// from the previous one.
type viewHistory struct {
	addr string

	mu    sync.Mutex // guards the fields below
	views []groupView
	errs  []error
}

func recordViews(t *testing.T, addr string) *viewHistory {
	w := &viewHistory{addr: addr}
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		tick := time.NewTicker(viewInterval)
		defer tick.Stop()
		for {
			v, err := readView(ctx, addr)
			if ctx.Err() != nil {
				return
			}
			w.add(v, err)
			select {
			case <-ctx.Done():
			case <-tick.C:
			}
		}
	})
	t.Cleanup(func() {
		cancel()
		wg.Wait()
	})
	return w
}

func (w *viewHistory) add(v groupView, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case err != nil:
		w.errs = append(w.errs, err)
	case len(w.views) == 0 || w.views[len(w.views)-1] != v:
		w.views = append(w.views, v)
	}
}

// newestView returns the newest answer of the name server about the broker group.
func (w *viewHistory) newestView() groupView {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.views) == 0 {
		return groupView{}
	}
	return w.views[len(w.views)-1]
}

// members returns the member lists of the broker group from all responses of the name server, oldest first. If several
// answers in a row contain the same list, it appears only once.
func (w *viewHistory) members() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	var all []string
	for _, v := range w.views {
		all = append(all, v.Members)
	}
	return slices.Compact(all)
}

// actingMaster promises that a slave acts as master after its master was killed, so that consumers can read from the
// slave. All peers show the same members and routes as the Apache name server: before the kill, after it, and when the
// master runs again. At no time does a server show the broker group without brokers.
func actingMaster(t *testing.T, s *rocketmq.Stock, c *harness.Cluster) {
	all := append(c.Clients(), s.Addr)
	// Change the setting supportActingMaster at one peer and at the Apache name server. The other peers copy the
	// setting from that peer.
	for _, addr := range []string{c.Nodes[1].Client, s.Addr} {
		if _, err := harness.Try(t, addr, rocketmq.UpdateConfig("supportActingMaster=true")); err != nil {
			t.Fatal(err)
		}
	}
	master, slave, restart := startActingGroup(t, all)
	client := goclient.Start(t, actingTopic, c.Clients()...)
	sent := client.SendMany(t, actingTopic, 50)
	client.AwaitConsumed(t, sent)
	var histories []*viewHistory
	for _, addr := range all {
		histories = append(histories, recordViews(t, addr))
	}
	awaitReplicated(t, slave.Addr, len(sent))
	both := fmt.Sprintf(`{"0":%q,"1":%q}`, master.Addr, slave.Addr)
	awaitViews(t, "both brokers run", histories, both, both)
	master.Kill()
	awaitViews(t, "master killed", histories, fmt.Sprintf(`{"1":%q}`, slave.Addr), fmt.Sprintf(`{"0":%q}`, slave.Addr))
	goclient.Start(t, actingTopic, c.Clients()...).AwaitConsumed(t, sent)
	restart()
	awaitViews(t, "master restarted", histories, both, both)
	stock := histories[len(histories)-1]
	for _, w := range histories {
		w.checkNeverEmpty(t)
		if diff := cmp.Diff(stock.members(), w.members()); diff != "" {
			t.Errorf("sequence of members at %s (-stock +ours):\n%s", w.addr, diff)
		}
	}
	t.Logf("sequence of members at each server: %q", stock.members())
}

// startActingGroup starts a master and a slave, and creates a topic. The returned function starts the master again
// after it was killed.
func startActingGroup(t *testing.T, nameServers []string) (master, slave *rocketmq.Broker, restart func()) {
	t.Helper()
	member := func(id int, role string) rocketmq.BrokerConfig {
		return rocketmq.BrokerConfig{
			Name: actingBroker, Cluster: actingCluster, ID: id, NameServers: nameServers,
			Properties: []string{"enableSlaveActingMaster=true", "slaveReadEnable=true", "brokerRole=" + role, "registerNameServerPeriod=10000"},
		}
	}
	brokers := harness.StartBrokers(t, member(0, "ASYNC_MASTER"), member(1, "SLAVE"))
	master, slave = brokers[0], brokers[1]
	harness.CreateTopic(t, master, actingTopic)
	return master, slave, func() {
		t.Helper()
		again, err := master.Restart(harness.Context(t, 2*time.Minute))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(again.Kill)
	}
}

// awaitReplicated waits until the slave at addr has copied the topic and its messages from the master.
func awaitReplicated(t *testing.T, addr string, want int) {
	t.Helper()
	harness.Eventually(t, actingTimeout, "replication", func() error {
		if err := rocketmq.KnowsTopic(harness.Context(t, 10*time.Second), addr, actingTopic); err != nil {
			return err
		}
		got := 0
		for queue := range 8 {
			n, err := rocketmq.MaxOffset(harness.Context(t, 10*time.Second), addr, actingTopic, queue)
			if err != nil {
				return err
			}
			got += n
		}
		if got < want {
			return fmt.Errorf("%d of %d messages", got, want)
		}
		return nil
	})
}

// awaitViews waits until all name servers return the expected broker addresses in the member list and in the route of
// the broker group. The last element of histories belongs to the Apache name server. All peers must return exactly the
// same responses as that server.
func awaitViews(t *testing.T, stage string, histories []*viewHistory, members, routed string) {
	t.Helper()
	stock, began := histories[len(histories)-1], time.Now()
	harness.Eventually(t, actingTimeout, stage, func() error {
		for _, w := range histories {
			v := w.newestView()
			if err := harness.Contains([]byte(v.Members), `"brokerAddrs":`+members); err != nil {
				return fmt.Errorf("members at %s: %w", w.addr, err)
			}
			if err := harness.Contains([]byte(v.Route), `"brokerAddrs":`+routed); err != nil {
				return fmt.Errorf("route at %s: %w", w.addr, err)
			}
			if diff := cmp.Diff(stock.newestView(), v); diff != "" {
				return fmt.Errorf("%s (-stock +ours):\n%s", w.addr, diff)
			}
		}
		return nil
	})
	t.Logf("%s: the same view at all servers after %v", stage, harness.Since(began))
}

// checkNeverEmpty fails the test if the name server has ever shown the broker group without members, brokers or queues.
func (w *viewHistory) checkNeverEmpty(t *testing.T) {
	t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, err := range w.errs {
		t.Errorf("%s: %v", w.addr, err)
	}
	for _, v := range w.views {
		for _, part := range []string{v.Members, v.Route, v.LegacyRoute, v.Brokers} {
			if strings.HasPrefix(part, "code ") || strings.Contains(part, `"brokerAddrs":{}`) || strings.Contains(part, `"brokerDatas":[]`) ||
				strings.Contains(part, `"queueDatas":[]`) {
				t.Errorf("%s showed %s", w.addr, part)
			}
		}
	}
}
