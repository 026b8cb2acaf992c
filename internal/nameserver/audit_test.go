package nameserver

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/internal/settings"
	"namesrv/remoting/protocol"
)

// logText holds the output of a logger.
type logText struct {
	mu   sync.Mutex // this mutex guards the field text
	text bytes.Buffer
}

func (l *logText) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// lines returns the audit lines that were logged so far.
func (l *logText) lines() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var lines []string
	for line := range strings.Lines(l.text.String()) {
		if strings.Contains(line, " audit: ") {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines
}

func logTo(log *logText) func(*Config) {
	return func(cfg *Config) { cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: log}) }
}

// newAuditedRig returns a test server with one registered broker, a client, and the log of the server.
func newAuditedRig(t *testing.T, options ...func(*Config)) (*rig, *client, *logText) {
	t.Helper()
	log := new(logText)
	r := newRig(t, append(options, logTo(log))...)
	c := r.dial()
	c.register(master("T", "V"))
	return r, c, log
}

// wireChanges lists every request with which admin tools such as mqadmin change something, and the audit line that it
// must cause, without the client address.
var wireChanges = []struct {
	name string
	code protocol.Code
	ext  fields
	body string
	line string
}{
	{"put", protocol.PutKVConfig, fields{"namespace": "ns", "key": "k", "value": "hidden"}, "", "put kv: namespace=ns key=k"},
	{"delete", protocol.DeleteKVConfig, fields{"namespace": "ORDER", "key": "T"}, "", "delete kv: namespace=ORDER key=T"},
	{"delete topic", protocol.DeleteTopicInNamesrv, fields{"topic": "T"}, "", `delete topic: topic=T cluster=""`},
	{"register topic", protocol.RegisterTopicInNamesrv, fields{"topic": "U"}, `{"queueDatas":[{"brokerName":"b","readQueueNums":4,"writeQueueNums":4,"perm":6,"topicSysFlag":0}]}`, "register topic: topic=U"},
	{"update config", protocol.UpdateNamesrvConfig, nil, "supportActingMaster=true", `update config: settings=["supportActingMaster"]`},
	{"update config of one peer", protocol.UpdateNamesrvConfig, nil, "serverChannelMaxIdleTimeSeconds=90", `update config: settings=["serverChannelMaxIdleTimeSeconds"]`},
	{"wipe", protocol.WipeWritePermOfBroker, fields{"brokerName": "b"}, "", "wipe write permission: broker=b topics=2"},
	{"add", protocol.AddWritePermOfBroker, fields{"brokerName": "b"}, "", "add write permission: broker=b topics=2"},
}

// needsNoLeader reports whether one of wireChanges needs no leader.
func needsNoLeader(name string) bool {
	return name == "update config of one peer" || name == "register topic"
}

// withoutClient removes the client address from an audit line. The test fails if the line contains none.
func withoutClient(t *testing.T, line string) string {
	t.Helper()
	_, line, _ = strings.Cut(line, " audit: ")
	what, rest, ok := strings.Cut(line, ": who=127.0.0.1:")
	if !ok {
		t.Errorf("the line does not contain the client address: %s", line)
	}
	_, rest, _ = strings.Cut(rest, " ")
	return what + ": " + rest
}

func TestEveryChangeOnTheWireLeavesOneAuditLine(t *testing.T) {
	t.Parallel()
	for _, tc := range wireChanges {
		t.Run(tc.name, func(t *testing.T) {
			_, c, log := newAuditedRig(t)
			c.want(protocol.Success, protocol.PutKVConfig, fields{"namespace": "ORDER", "key": "T", "value": "b:8"})
			before := len(log.lines())
			c.want(protocol.Success, tc.code, tc.ext, []byte(tc.body)...)
			lines := log.lines()[before:]
			if len(lines) != 1 {
				t.Fatalf("audit lines: %q", lines)
			}
			if got := withoutClient(t, lines[0]); !strings.HasPrefix(got, tc.line+" result=done index=") {
				t.Errorf("%s\nwant %s result=done index=…", got, tc.line)
			}
			if strings.Contains(lines[0], "hidden") {
				t.Errorf("the line contains the value: %s", lines[0])
			}
		})
		if needsNoLeader(tc.name) {
			continue
		}
		t.Run(tc.name+", failed", func(t *testing.T) {
			r, c, log := newAuditedRig(t)
			r.raft.set(func(g *fakeRaft) { g.propose, g.confirm = cluster.ErrNoLeader, cluster.ErrNoLeader })
			c.want(protocol.SystemError, tc.code, tc.ext, []byte(tc.body)...)
			if lines := log.lines(); len(lines) != 1 || !strings.Contains(lines[0], "result=\""+cluster.ErrNoLeader.Error()) || strings.Contains(lines[0], "index=") {
				t.Errorf("audit lines: %q", lines)
			}
		})
	}
}

// unaudited lists the requests that write no audit line: those that change nothing, and those that brokers send about
// themselves, which are logged separately.
var unaudited = []protocol.Code{
	protocol.GetRouteInfoByTopic, protocol.RegisterBroker, protocol.UnregisterBroker, protocol.BrokerHeartbeat, protocol.QueryDataVersion,
	protocol.GetKVConfig, protocol.GetKVListByNamespace, protocol.GetBrokerClusterInfo, protocol.GetBrokerMemberGroup, protocol.GetAllTopicList,
	protocol.GetTopicsByCluster, protocol.GetSystemTopicList, protocol.GetUnitTopicList, protocol.GetHasUnitSubTopicList,
	protocol.GetHasUnitSubUnunitTopicList, protocol.GetNamesrvConfig,
	protocol.AlterSyncStateSet, protocol.ControllerRegister, protocol.GetReplicaInfo, protocol.GetControllerMetadata, protocol.GetSyncStateData,
	protocol.GetControllerConfig, protocol.GetNextBrokerID, protocol.ApplyBrokerID,
}

func TestEveryCodeIsAuditedOrKnownNotToBe(t *testing.T) {
	t.Parallel()
	known := append(slices.Clone(unaudited), controllerChanges...)
	for _, change := range wireChanges {
		known = append(known, change.code)
	}
	for _, code := range newRig(t).service.Codes() {
		if !slices.Contains(known, code) {
			t.Errorf("request code %d: is it a change? Then it leaves an audit line and belongs into wireChanges, else into unaudited", code)
		}
	}
}

func TestRefusedAndNeedlessChangesAreAudited(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name string
		code protocol.Code
		want protocol.Code
		ext  fields
		body string
		line string // part of the expected log line
	}{
		{"a key that is not there", protocol.DeleteKVConfig, protocol.Success, fields{"namespace": "n", "key": "k"}, "", `no key`},
		{"a topic that is not there", protocol.DeleteTopicInNamesrv, protocol.Success, fields{"topic": "none"}, "", "nothing was changed"},
		{"a broker that is not there", protocol.WipeWritePermOfBroker, protocol.Success, fields{"brokerName": "none"}, "", "nothing was changed"},
		{"the log level", protocol.UpdateNamesrvConfig, protocol.NoPermission, nil, "logLevel=off", `forbidden=["logLevel"]`},
		{"a setting of the black list", protocol.UpdateNamesrvConfig, protocol.NoPermission, nil, "kvConfigPath=/x", `forbidden=["kvConfigPath"]`},
		{"settings that cannot be read", protocol.UpdateNamesrvConfig, protocol.SystemError, nil, `a=\u12`, "update config"},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			_, c, log := newAuditedRig(t)
			c.want(tc.want, tc.code, tc.ext, []byte(tc.body)...)
			if lines := log.lines(); len(lines) != 1 || !strings.Contains(lines[0], tc.line) || strings.Contains(lines[0], "result=done") {
				t.Errorf("audit lines: %q, want one with %q", lines, tc.line)
			}
		})
	}
}

func TestSettingOfTheNextStart(t *testing.T) {
	t.Parallel()
	first, _ := settings.Load(settings.Source{})
	r := newRig(t, func(cfg *Config) { cfg.Settings = first })
	r.dial().want(protocol.Success, protocol.UpdateNamesrvConfig, nil, []byte("shutdownWaitTimeSeconds=32\nserverChannelMaxIdleTimeSeconds=90")...)
	list, err := r.service.Settings(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]api.Setting{
		"shutdownWaitTimeSeconds":         {Name: "shutdownWaitTimeSeconds", Value: "30", Next: "32"},
		"serverChannelMaxIdleTimeSeconds": {Name: "serverChannelMaxIdleTimeSeconds", Value: "90", Next: "90"},
	}
	for _, s := range list {
		if expected, queried := want[s.Name]; queried && s != expected {
			t.Errorf("%+v, want %+v", s, expected)
		}
		delete(want, s.Name)
	}
	if len(want) > 0 {
		t.Errorf("not listed: %v", want)
	}
}
