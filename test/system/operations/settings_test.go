//go:build system || long

package operations

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// TestSettingsShownToClients promises that clients get the same settings from a server as "server -p" prints. They see
// a changed setting immediately, and also after a restart of the server.
func TestSettingsShownToClients(t *testing.T) {
	file := harness.WriteFile(t, "namesrv.properties", "# a comment\r\norderMessageEnable=true\r\nsocksProxyConfig=größer\r\nscanNotActiveBrokerInterval=7000\r\nlistenPort=1\r\nkvConfigPath=/none\r\n")
	n := harness.PrepareNode(t, "n1", "-c", file)
	harness.Start(t, n)
	code, printed, stderr := harness.Run(t, append(n.Args(), "-p")...)
	if code != 0 {
		t.Fatalf("server -p: exit code %d: %s", code, stderr)
	}
	if diff := cmp.Diff(printed, harness.Settings(t, n)); diff != "" {
		t.Errorf("settings (-printed +shown to clients):\n%s", diff)
	}
	_, port, _ := strings.Cut(n.Client, ":")
	checkSettings(t, n, "orderMessageEnable=true", "socksProxyConfig=größer", "scanNotActiveBrokerInterval=7000", "listenPort="+port)
	if _, err := harness.Try(t, n.Client, rocketmq.UpdateConfig("scanNotActiveBrokerInterval=6000", "deleteTopicWithBrokerRegistration=true", "anotherKey=1")); err != nil {
		t.Fatal(err)
	}
	changed := []string{"orderMessageEnable=true", "socksProxyConfig=größer", "scanNotActiveBrokerInterval=6000", "deleteTopicWithBrokerRegistration=true"}
	checkSettings(t, n, changed...)
	n.Stop()
	harness.Start(t, n)
	checkSettings(t, n, append(changed, "listenPort="+port)...)
}

// checkSettings checks that clients get the settings of a server as lines in UTF-8, and that the given lines are among
// them.
func checkSettings(t *testing.T, n *harness.Node, want ...string) {
	t.Helper()
	text := harness.Settings(t, n)
	if !utf8.ValidString(text) {
		t.Errorf("not UTF-8: %q", text)
	}
	for line := range strings.SplitSeq(strings.TrimSpace(text), "\n") {
		if !strings.Contains(line, "=") {
			t.Errorf("not a setting: %q", line)
		}
	}
	for _, line := range want {
		if !strings.Contains("\n"+text, "\n"+line+"\n") {
			t.Errorf("no line %q in\n%s", line, text)
		}
	}
}
