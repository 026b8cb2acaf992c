//go:build system || long

package hostile

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestHarmfulSettings promises that clients cannot change settings to invalid values, and cannot change settings that
// only an operator may change. If the server refuses one setting of a request, it does not change the other settings in
// this request either. A restart of the server does not apply the refused values.
func TestHarmfulSettings(t *testing.T) {
	file := harness.WriteFile(t, "namesrv.properties", "clientRequestThreadPoolNums=12\n")
	n := harness.PrepareNode(t, "n1", "-c", file)
	harness.Start(t, n)
	before := harness.Settings(t, n)
	tests := []struct {
		name string
		body string
		code int
	}{
		{"a scan without a pause", "scanNotActiveBrokerInterval=0", rocketmq.SystemError},
		{"an idle timeout that disconnects brokers", "serverChannelMaxIdleTimeSeconds=1", rocketmq.SystemError},
		{"the port of the next start", "listenPort=70000", rocketmq.NoPermission},
		{"a valid and an invalid one", "enableTopicList=false\nwaitSecondsForService=-1", rocketmq.SystemError},
		{"the list of protected settings", "configBlackList=none", rocketmq.NoPermission},
		{"the path of the KV file", "kvConfigPath=/tmp/elsewhere", rocketmq.NoPermission},
		{"the data directory", "dataDir=/tmp/elsewhere", rocketmq.NoPermission},
		{"the other peers", "join=192.0.2.1:9875", rocketmq.NoPermission},
		{"TLS", "tls.server.mode=disabled", rocketmq.NoPermission},
		{"a valid and a protected one", "enableTopicList=false\nrocketmqHome=/tmp", rocketmq.NoPermission},
		{"a syntax error", `enableTopicList=\u00`, rocketmq.SystemError},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if response := harness.Query(t, n.Client, rocketmq.UpdateConfig(tt.body)); response.Code != tt.code {
				t.Errorf("code %d %s, want %d", response.Code, response.Remark, tt.code)
			}
			if diff := cmp.Diff(before, harness.Settings(t, n)); diff != "" {
				t.Errorf("the settings changed:\n%s", diff)
			}
		})
	}
	n.Kill()
	harness.Start(t, n)
	if diff := cmp.Diff(before, harness.Settings(t, n)); diff != "" {
		t.Errorf("the settings changed after a restart:\n%s", diff)
	}
}
