package scaling

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/admin/api"
	"namesrv/admin/client"
	"namesrv/internal/toolkit/provision"
	"namesrv/internal/toolkit/provision/fakebroker"
	"namesrv/remoting/protocol"
)

const (
	templateAddr = "239.0.0.1:10911"
	addedAddr    = "239.0.0.2:10911"

	setRequestMode  protocol.Code = 401
	getRequestModes protocol.Code = 402
)

// addScene is a peer and two brokers in simulated time. Both have the topic "shared". Only the template has "orders",
// which the group "billing" reads, and "stock", which "depot" reads.
type addScene struct {
	*testing.T
	old, added *fakebroker.Broker
	settings   map[string]string                // by address
	users      map[string]string                // the list of users, by address
	slaves     []api.Broker                     // each of which mirrors the master of its group
	modes      map[string]provision.RequestMode // the only one of each broker, by address
	timers     string                           // timerOffsetBehind of the added broker
	log        strings.Builder
	config     *Config

	mu        sync.Mutex // guards the fields below
	isDrained bool
	drains    int
	orders    map[string]string
}

func inAddScene(t *testing.T, test func(*addScene)) {
	s := &addScene{
		old: fakebroker.New("billing", "depot"), added: fakebroker.New(),
		modes:    map[string]provision.RequestMode{},
		settings: map[string]string{}, users: map[string]string{}, timers: "0", orders: map[string]string{},
	}
	for _, name := range []string{"shared", "orders", "stock"} {
		s.old.Topics[name] = fakebroker.Topic{Name: name, Read: 2, Write: 2, Perm: 6}
	}
	s.added.Topics["shared"] = s.old.Topics["shared"]
	s.old.Offsets["orders@billing"], s.old.Offsets["stock@depot"] = map[int]int64{0: 7}, map[int]int64{0: 7}

	server := httptest.NewUnstartedServer(s)
	server.Config.SetKeepAlivesEnabled(false) // an idle connection would stop simulated time
	server.Start()
	defer server.Close()
	synctest.Test(t, func(t *testing.T) {
		peer, err := client.New(client.Config{URL: server.URL})
		if err != nil {
			t.Fatal(err)
		}
		call := func(use PeerFunc) error { return use(t.Context(), peer) }
		s.T, s.config = t, &Config{Query: call, Change: call, Transport: s, Timeout: time.Minute, Log: &s.log}
		test(s)
	})
}

func (s *addScene) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var body any // null is an empty list
	switch path, isRead := r.URL.Path, r.Method == http.MethodGet; {
	case path == "/v1/brokers":
		masters := []api.Broker{{Name: "a", Address: templateAddr}, {Name: "b", Address: addedAddr, Drained: s.isDrained}}
		body = append(masters, s.slaves...)
	case strings.Contains(path, "drain"):
		if s.isDrained = !strings.Contains(path, "undrain"); s.isDrained {
			s.drains++
		}
	case strings.HasPrefix(path, "/v1/kv") && isRead:
		body = s.orders
	case strings.HasPrefix(path, "/v1/kv"):
		var batch api.KVBatch
		if err := json.NewDecoder(r.Body).Decode(&batch); err != nil {
			s.Error(err)
		}
		for _, entry := range batch.Entries {
			s.orders[entry.Key] = entry.Value
		}
		body = api.KVBatchResult{Errors: make([]*api.Error, len(batch.Entries))}
	}
	if err := json.NewEncoder(w).Encode(body); err != nil {
		s.Error(err)
	}
}

func (s *addScene) InvokeSync(ctx context.Context, addr string, request *protocol.Command) (*protocol.Command, error) {
	network := fakebroker.Network{templateAddr: s.old, addedAddr: s.added}
	for _, slave := range s.slaves {
		network[slave.Address] = map[string]*fakebroker.Broker{"a": s.old, "b": s.added}[slave.Name]
	}
	response, err := network.InvokeSync(ctx, addr, request)
	switch request.Code {
	case protocol.GetBrokerConfig:
		response.Body = fmt.Append(response.Body, "enableBroadcastOffsetStore=true\nbrokerPermission=6\n", s.settings[addr])
	case getRequestModes:
		if m, found := s.modes[addr]; found {
			modes := map[string]map[string]provision.RequestMode{m.Topic: {m.Group: m}}
			response.Body, err = json.Marshal(provision.ModeTable{Modes: modes})
		}
	case setRequestMode:
		var m provision.RequestMode
		err = json.Unmarshal(request.Body, &m)
		if _, exists := network[addr].Topics[m.Topic]; !exists {
			response.Code = protocol.TopicNotExist
		} else {
			s.modes[addr] = m
		}
	case provision.ListUsers:
		response.Body = []byte(s.users[addr])
	case protocol.GetBrokerRuntimeInfo:
		response.Body = fmt.Appendf(nil, `{"table": {"timerOffsetBehind": %q}}`, s.timers)
	}
	return response, err
}

func (s *addScene) try(topics ...string) (Addition, error) {
	return s.config.Prepare(s.Context(), AddOptions{Broker: "b", Like: "a", Topics: topics})
}

func (s *addScene) prepare(topics ...string) Addition {
	s.Helper()
	added, err := s.try(topics...)
	if err != nil {
		s.Fatal(err)
	}
	return added
}

func (s *addScene) finish(added Addition) {
	s.Helper()
	if err := added.Finish(s.Context()); err != nil {
		s.Fatal(err)
	}
}

func (s *addScene) refuses(want string, topics ...string) {
	s.Helper()
	if _, err := s.try(topics...); err == nil || !strings.Contains(err.Error(), want) {
		s.Errorf("got %v, want %q", err, want)
	}
}

func (s *addScene) expect(what string, got any, want string) {
	s.Helper()
	if text := fmt.Sprint(got); text != want {
		s.Errorf("%s: got %s, want %s\n%s", what, text, want, &s.log)
	}
}

func TestAddToLiveBroker(t *testing.T) {
	for _, isVersion4 := range []bool{false, true} {
		inAddScene(t, func(s *addScene) {
			s.old.IsVersion4, s.added.IsVersion4 = isVersion4, isVersion4
			s.old.Topics["orders"] = fakebroker.Topic{Name: "orders", Read: 8, Write: 4, Perm: 6}
			s.added.OnTopic = func(topic fakebroker.Topic) {
				if topic.Name == "orders" && topic.Write > 0 && len(s.added.Offsets["orders@billing"]) < 8 {
					s.Error("producers have got the queues before the group had its offsets")
				}
			}
			added := s.prepare()
			s.expect("copied", []int{added.Topics, added.Groups, added.Offsets}, "[2 2 10]")
			s.expect("questions", slices.Concat(added.Warnings, added.Ordered, added.Broadcasting), "[]")
			s.expect("before the confirmation", s.added.Topics["orders"], "{orders 8 0 6 false map[]}")

			s.finish(s.prepare()) // as after an interruption
			s.expect("afterwards", s.added.Topics["orders"], "{orders 8 4 6 false map[]}")
			s.expect("drains", s.drains, "0")
			s.expect("a repeat has nothing to do", s.prepare().WasServing, "true")
		})
	}
}

func TestAddToNewBroker(t *testing.T) {
	inAddScene(t, func(s *addScene) {
		delete(s.added.Topics, "shared")
		s.modes[templateAddr] = provision.RequestMode{Topic: "orders", Group: "billing", Mode: "POP"}
		added := s.prepare()
		s.expect("drained", s.isDrained, "true")
		s.finish(added)
		s.expect("drained", s.isDrained, "false")
		s.expect("topics", len(s.added.Topics), "3")
		s.expect("consume mode", s.modes[addedAddr].Mode, "POP")
	})
}

func TestAddChosenTopics(t *testing.T) {
	inAddScene(t, func(s *addScene) {
		s.isDrained = true
		s.old.Topics["lite"] = fakebroker.Topic{Name: "lite", Attributes: map[string]string{"message.type": "LITE"}}
		s.old.Groups["unused"] = map[string]any{"groupName": "unused"}
		s.refuses(`no topic "order"`, "orders", "order")
		s.refuses("light message queue", "%LMQ%orders")
		s.refuses("lite topics", "lite")

		s.finish(s.prepare("orders"))
		s.expect("topics", len(s.added.Topics), "2")
		s.expect("offsets", s.added.Offsets, "map[orders@billing:map[0:0 1:0]]")
		s.expect("groups", []bool{s.added.Groups["unused"] != nil, s.added.Groups["depot"] != nil}, "[true false]")
		s.expect("still drained", s.isDrained, "true")
	})
}

func TestKeysMoveOnlyAfterTheQuestion(t *testing.T) {
	inAddScene(t, func(s *addScene) {
		fifo := map[string]string{"message.type": "FIFO"}
		s.old.Topics["stock"] = fakebroker.Topic{Name: "stock", Read: 2, Write: 2, Perm: 6, Attributes: fifo}
		s.old.Topics["old"] = fakebroker.Topic{Name: "old", Read: 2, Write: 2, Perm: 6, Attributes: fifo}
		s.added.Topics["old"] = s.old.Topics["old"]
		s.orders["orders"], s.orders["shared"] = "a:2", "a:1"

		added := s.prepare()
		s.expect("ordered", added.Ordered, "[orders shared stock]")
		s.expect("before", fmt.Sprint(s.orders, s.added.Topics["stock"].Write), "map[orders:a:2 shared:a:1] 0")
		s.finish(added)
		s.expect("after", fmt.Sprint(s.orders, s.added.Topics["stock"].Write), "map[orders:a:2;b:2 shared:a:1;b:1] 2")
	})
}

func TestTopicBecomesOrderedDuringTheQuestion(t *testing.T) {
	inAddScene(t, func(s *addScene) {
		added := s.prepare()
		s.orders["orders"] = "a:2"
		s.expect("fails", added.Finish(s.Context()) != nil, "true")
		s.expect("unchanged", fmt.Sprint(s.orders, s.added.Topics["orders"].Write), "map[orders:a:2] 0")
	})
}

func TestLiveBrokerKeepsItsSettings(t *testing.T) {
	inAddScene(t, func(s *addScene) {
		s.added.Topics["shared"] = fakebroker.Topic{Name: "shared", Read: 1, Write: 1, Perm: 6}
		s.orders["shared"] = "a:2"
		s.old.Groups["billing"]["retryMaxTimes"] = 3
		s.added.Groups["billing"] = map[string]any{"groupName": "billing", "retryMaxTimes": 7}
		s.old.Groups["depot"]["consumeEnable"] = false
		s.added.Groups["depot"] = map[string]any{"groupName": "depot"}
		s.added.Offsets["shared@depot"], s.added.Ends["shared"] = map[int]int64{0: 5}, 5

		added := s.prepare()
		s.expect("asks about the groups", strings.HasSuffix(strings.Join(added.Warnings, ""), "billing, depot"), "true")
		s.finish(added)
		kept := fmt.Sprint(s.added.Topics["shared"].Write, s.added.Groups["billing"]["retryMaxTimes"], s.orders)
		s.expect("kept", kept, "1 7 map[shared:a:2]")
		s.expect("a group that has consumed there", s.added.Groups["depot"], "map[groupName:depot]")
		s.expect("opened", s.added.Topics["orders"].Write, "2")
	})
}

func TestAddAfterCopiedConfig(t *testing.T) {
	inAddScene(t, func(s *addScene) {
		s.added.Topics, s.added.Groups = s.old.Topics, s.old.Groups
		s.added.Offsets["orders@billing"], s.added.Offsets["stock@depot"] = map[int]int64{0: 7, 1: 0}, map[int]int64{0: 0, 1: 0}
		const transactions = "RMQ_SYS_TRANS_HALF_TOPIC@CID_RMQ_SYS_TRANS"
		s.added.Offsets[transactions], s.timers = map[int]int64{0: 3}, "-1"
		s.refuses("transactions")
		delete(s.added.Offsets, transactions)
		s.refuses("timer messages")
		s.timers = "0"

		s.finish(s.prepare())
		s.expect("offsets", s.added.Offsets["orders@billing"], "map[0:0 1:0]")
	})
}

func TestAddListsTheBlockerFirst(t *testing.T) {
	inAddScene(t, func(s *addScene) {
		s.settings[templateAddr] = "autoCreateTopicEnable=false\nenableLmq=true\ntimerMaxDelaySec=864000\n"
		s.refuses("correct its enableLmq, timerMaxDelaySec")
		s.expect("table", s.log.String(), ""+
			"SETTING                BROKER           VALUE   ON a    EFFECT\n"+
			"enableLmq              239.0.0.2:10911  false   true    LMQ messages are never delivered\n"+
			"timerMaxDelaySec       239.0.0.2:10911  259200  864000  long timers are refused\n"+
			"autoCreateTopicEnable  239.0.0.2:10911  true    false   clients may notice\n")
		s.expect("topics", len(s.added.Topics), "1")

		s.settings[addedAddr] = "enableLmq=true\ntimerMaxDelaySec=864000\n"
		s.expect("asks", strings.HasSuffix(strings.Join(s.prepare().Warnings, ""), "autoCreateTopicEnable"), "true")
	})
}

func TestAddComparesSlaves(t *testing.T) {
	inAddScene(t, func(s *addScene) {
		const oldSlave, addedSlave = "239.0.0.3:10911", "239.0.0.4:10911"
		s.slaves = []api.Broker{{Name: "a", ID: 1, Address: oldSlave}, {Name: "b", ID: 1, Address: addedSlave}}
		s.settings[templateAddr], s.settings[addedAddr] = "flushDiskType=SYNC_FLUSH\n", "flushDiskType=SYNC_FLUSH\n"
		s.settings[oldSlave], s.settings[addedSlave] = "brokerRole=SLAVE\n", "brokerRole=SLAVE\nfileReservedTime=1\n"
		s.expect("differences", s.prepare().Settings, "[{fileReservedTime 239.0.0.4:10911 1 72 }]")
		s.settings[addedSlave] += "maxMessageSize=1\n"
		s.refuses("maxMessageSize")
	})
}

func TestAddComparesUsers(t *testing.T) {
	inAddScene(t, func(s *addScene) {
		s.settings[templateAddr], s.settings[addedAddr] = "authenticationEnabled=True\n", "authenticationEnabled=TRUE\n"
		s.users[templateAddr] = `[{"username": "shop", "password": "one"}]`
		for _, users := range []string{`[]`, `[{"username": "shop", "password": "two"}]`} {
			s.users[addedAddr] = users
			s.refuses("missing or different on b at " + addedAddr + ": shop.")
		}
		s.users[addedAddr] = `[{"username": "shop"}]` // as after 5.5.1
		s.prepare()
	})
}
