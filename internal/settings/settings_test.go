package settings

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/util/properties"
)

// mustLoad loads settings without any problem.
func mustLoad(t *testing.T, src Source) Settings {
	t.Helper()
	s, problems := Load(src)
	if problems != nil {
		t.Fatalf("Load: %v", problems)
	}
	return s
}

func linesOf(values map[string]string) (lines []properties.Line) {
	for key, value := range values {
		lines = append(lines, properties.Line{Key: key, Value: value, Assigns: true})
	}
	return lines
}

func TestRenderShowsWhatTheStockServerShows(t *testing.T) {
	golden, err := os.ReadFile(filepath.Join("testdata", "stock-5.5.0.properties"))
	if err != nil {
		t.Fatal(err)
	}
	s := mustLoad(t, Source{Lines: linesOf(map[string]string{"bindAddress": "127.0.0.1"}), Home: "h/home", RocketMQHome: "h"})
	if diff := cmp.Diff(string(golden), filepath.ToSlash(string(s.Render()))); diff != "" {
		t.Errorf("Render (-stock +got):\n%s", diff)
	}
}

func TestRenderAddsUnknownAndOwn(t *testing.T) {
	s := mustLoad(t, Source{Lines: linesOf(map[string]string{"socksProxyConfig": "hello world ", "nodeId": "n1", "join": "", "jraftConfig": "1\nlistenPort=1\r"})})
	text := string(s.Render())
	for _, line := range []string{"socksProxyConfig=hello world\n", "nodeId=n1\n", `jraftConfig=1\nlistenPort=1` + "\n"} {
		if !strings.Contains(text, "\n"+line) {
			t.Errorf("no line %q in:\n%s", line, text)
		}
	}
	for _, absent := range []string{"\njoin=", "\nlistenPort=1\n"} {
		if strings.Contains(text, absent) {
			t.Errorf("%q in:\n%s", absent, text)
		}
	}
	if lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n"); !slices.IsSorted(lines) {
		t.Error("lines are not sorted")
	}
}

func TestRenderHidesSecrets(t *testing.T) {
	s := mustLoad(t, Source{Lines: linesOf(map[string]string{"tls.server.keyPassword": "secret", "tls.client.keyPassword": "secret", "tls.server.keyPath": "k"})})
	if text := string(s.Render()); strings.Contains(text, "assword") || !strings.Contains(text, "\ntls.server.keyPath=k\n") {
		t.Errorf("shown:\n%s", text)
	}
	for name, value := range s.Shown() {
		if value == "secret" {
			t.Errorf("%s is shown", name)
		}
	}
}

func TestWithConverts(t *testing.T) {
	tests := []struct {
		name, key, given string
		want             string
		warning          string // expected part of the only warning; "" if there must be none
	}{
		{"text is trimmed", "productEnvName", " a b ", "a b", ""},
		{"a number", "listenPort", "10876", "10876", ""},
		{"a number with a sign", "listenPort", "+10876", "10876", ""},
		{"a number with a blank", "listenPort", "10876 ", "9876", "listenPort"},
		{"no number", "scanNotActiveBrokerInterval", "5s", "5000", "milliseconds"},
		{"an empty number", "waitSecondsForService", "", "45", `""`},
		{"a number above 32 bits", "listenPort", "4294967296", "9876", "32 bits"},
		{"true", "orderMessageEnable", "TRUE", "true", ""},
		{"not quite true", "orderMessageEnable", "true ", "false", "neither true nor false"},
		{"false", "enableTopicList", "False", "false", ""},
		{"unknown", "noSuchKey", " x ", "", ""},
		{"idle switch off", "clusterTest", "false", "false", ""},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			changes := map[string]string{tc.key: tc.given}
			s, err := mustLoad(t, Source{}).With(changes)
			if err != nil {
				t.Fatalf("With: %v", err)
			}
			if got, _ := s.Value(tc.key); got != tc.want {
				t.Errorf("value %q, want %q", got, tc.want)
			}
			switch warnings := Unreadable(changes); {
			case tc.warning == "" && len(warnings) > 0:
				t.Errorf("unexpected warnings %q", warnings)
			case tc.warning != "" && (len(warnings) != 1 || !strings.Contains(warnings[0], tc.warning)):
				t.Errorf("warnings %q, want one with %q", warnings, tc.warning)
			}
		})
	}
}

func TestShownIsNotEscaped(t *testing.T) {
	odd := `C:\users\x`
	s := mustLoad(t, Source{Lines: linesOf(map[string]string{"productEnvName": odd, "jraftConfig": "1\n2"})})
	if shown := s.Shown(); shown["productEnvName"] != odd || shown["jraftConfig"] != "1\n2" || shown["listenPort"] != "9876" {
		t.Errorf("shown: %q", shown)
	}
	if text := string(s.Render()); !strings.Contains(text, "\nproductEnvName="+odd+"\n") { // like the Apache name server, Render does not escape backslashes
		t.Errorf("rendered:\n%s", text)
	}
}

func TestAccepted(t *testing.T) {
	got := Accepted(map[string]string{"listenPort": "+1", "scanNotActiveBrokerInterval": "5s", "orderMessageEnable": "maybe", "productEnvName": " a ", "noSuchKey": "x"})
	want := map[string]string{"listenPort": "1", "orderMessageEnable": "false", "productEnvName": "a"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Accepted (-want +got):\n%s", diff)
	}
}

func TestWithLeavesTheReceiverAlone(t *testing.T) {
	before := mustLoad(t, Source{Lines: linesOf(map[string]string{"listenPort": "1", "jraftConfig": "1"})})
	shown := string(before.Render())
	after, err := before.With(map[string]string{"listenPort": "2", "jraftConfig": "2", "defaultThreadPoolNums": "many"})
	if err != nil {
		t.Fatalf("With: %v", err)
	}
	if got := after.Int(ListenPort); got != 2 {
		t.Errorf("port after With is %d", got)
	}
	same, err := after.With(map[string]string{"listenPort": "3", "scanNotActiveBrokerInterval": "0"})
	if !errors.Is(err, ErrInvalid) || same.Int(ListenPort) != 2 {
		t.Errorf("a refused change: port %d, error %v", same.Int(ListenPort), err)
	}
	if diff := cmp.Diff(shown, string(before.Render())); diff != "" {
		t.Errorf("With changed its receiver:\n%s", diff)
	}
	kept, err := after.With(map[string]string{"listenPort": "x"})
	if err != nil || kept.Int(ListenPort) != 2 {
		t.Errorf("a bad number: port %d, error %v", kept.Int(ListenPort), err)
	}
}

func TestConfigStorePathIsTheFile(t *testing.T) {
	s := mustLoad(t, Source{Lines: linesOf(map[string]string{"configStorePath": "/else"}), ConfigFile: "ns.properties", Home: "/home/u"})
	if got := s.Text(ConfigStorePath); got != "ns.properties" {
		t.Errorf("configStorePath %q", got)
	}
	if got := s.Text(KVConfigPath); got != filepath.FromSlash("/home/u/namesrv/kvConfig.json") {
		t.Errorf("kvConfigPath %q", got)
	}
}

func TestTypedValues(t *testing.T) {
	var zero Settings
	got := []any{zero.Text(BindAddress), zero.Int(ListenPort), zero.Bool(NeedWaitForService), zero.Seconds(MaxIdleSeconds)}
	want := []any{"0.0.0.0", 9876, false, 120 * time.Second}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("defaults (-want +got):\n%s", diff)
	}
}

func TestEveryDefaultIsInRange(t *testing.T) {
	for _, key := range table {
		if key.Kind == Text {
			continue
		}
		value, ok, warning := key.convert(key.Default)
		if !ok || warning != "" || value != key.Default || key.check(value) != "" {
			t.Errorf("%s: default %q does not stand its own check", key.Name, key.Default)
		}
	}
	if len(byName) != len(table) {
		t.Error("a name is listed twice")
	}
}

func TestClusterOptions(t *testing.T) {
	s := mustLoad(t, Source{Lines: linesOf(map[string]string{"orderMessageEnable": "TRUE", "listenPort": "1"})})
	want := map[string]string{"orderMessageEnable": "true"} // listenPort is missing, because it applies to one peer and not to the whole cluster
	got := s.ClusterOptions()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("ClusterOptions (-want +got):\n%s", diff)
	}
	for _, name := range slices.Collect(maps.Keys(got)) {
		if key, ok := Lookup(name); !ok || !key.Cluster || !key.IsDynamic {
			t.Errorf("Lookup(%s) = %+v, %v", name, key, ok)
		}
	}
}

func TestForbidden(t *testing.T) {
	s := mustLoad(t, Source{Lines: linesOf(map[string]string{"configBlackList": "listenPort; bindAddress"})})
	names := []string{"rocketmqHome", "orderMessageEnable", "kvConfigPath", "listenPort", "bindAddress", "join", "unknown"}
	want := []string{"bindAddress", "join", "kvConfigPath", "listenPort", "rocketmqHome"}
	if diff := cmp.Diff(want, s.Forbidden(names)); diff != "" {
		t.Errorf("Forbidden (-want +got):\n%s", diff)
	}
}

// TestStockTLSNamesAreKnown promises that the property file accepts every TLS setting of the Apache name server.
func TestStockTLSNamesAreKnown(t *testing.T) {
	names, err := os.ReadFile("testdata/tls-stock.properties")
	if err != nil {
		t.Fatal(err)
	}
	given, err := properties.Parse(names)
	if err != nil {
		t.Fatal(err)
	}
	if _, problems := Load(Source{Lines: linesOf(given)}); problems != nil || len(given) != 15 {
		t.Errorf("%d names: %v", len(given), problems)
	}
}

func TestWithRefusesWhatCannotWork(t *testing.T) {
	for name, value := range map[string]string{ListenPort: "70000", ScanInterval: "1", MaxIdleSeconds: "60", WaitSecondsForService: "-1",
		ShutdownWaitSeconds: "86400", HighWaterMark: "2147483647", BindAddress: " ", "productEnvName": strings.Repeat("x", 4097)} {
		if _, err := (Settings{}).With(map[string]string{name: value}); !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
