package serve

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/nameserver/store"
	"namesrv/internal/settings"
	"namesrv/internal/testutil/platform"
	"namesrv/remoting/protocol"
	"namesrv/server/config"
)

// TestMain removes the environment variables that set flags. The user who runs the tests may have set them.
func TestMain(m *testing.M) {
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, "ROCKETMQ_") || strings.HasPrefix(name, "NAMESRV_") {
			_ = os.Unsetenv(name)
		}
	}
	m.Run()
}

// writeFile creates a temporary file and returns its path.
func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// configOf returns the configuration that "namesrv server" derives from the given command line
// arguments.
func configOf(t *testing.T, args ...string) (*config.Config, error) {
	t.Helper()
	var cfg *config.Config
	var out bytes.Buffer
	app := &cli.App{Commands: []*cli.Command{Command("", "")}, Writer: &out, ErrWriter: &out}
	app.Command(cliutil.ServerName).Action = func(c *cli.Context) (err error) {
		cfg, err = loadConfig(c, c.App.ErrWriter, "", "")
		return err
	}
	err := app.RunContext(t.Context(), append([]string{"namesrv", cliutil.ServerName}, args...))
	return cfg, err
}

func mustConfig(t *testing.T, args ...string) *config.Config {
	t.Helper()
	cfg, err := configOf(t, args...)
	if err != nil {
		t.Fatalf("load %v: %v", args, err)
	}
	return cfg
}

// valueIn returns the value of a setting as "namesrv config get" prints it.
func valueIn(cfg *config.Config, name string) string {
	value, _ := cfg.Settings.Value(name)
	return value
}

func TestDefaultsMakeACompleteServer(t *testing.T) {
	platform.SetHome(t, "/home/u")
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	cfg := mustConfig(t)
	got := []any{cfg.NodeID, cfg.NodeIDGiven, cfg.DataDir, cfg.Listen.String(), cfg.Advertise.String(), cfg.PeerListen.String(),
		cfg.PeerAdvertise.String(), cfg.AdminListen.String(), cfg.AdminAdvertise.String(), cfg.BootstrapExpect, len(cfg.Join),
		cfg.WAN, cfg.LocalReads, cfg.WithoutLeader, valueIn(cfg, settings.LogLevel), valueIn(cfg, settings.LogJSON), cfg.Serialize, cfg.Settings.Text(settings.KVConfigPath)}
	want := []any{host, false, filepath.FromSlash("/home/u/namesrv/raft"), "0.0.0.0:9876", host + ":9876", "127.0.0.1:9875",
		"127.0.0.1:9875", "127.0.0.1:9874", "127.0.0.1:9874", config.Standalone, 0,
		false, false, store.ServeRoutes, "info", "false", protocol.JSON, filepath.FromSlash("/home/u/namesrv/kvConfig.json")}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("defaults (-want +got):\n%s", diff)
	}
}

func TestOnlyTheDefaultPeerPortCanBeOverruled(t *testing.T) {
	for args, want := range map[string]bool{
		"":                             true,
		"--peer-advertise ns1:9875":    true,
		"--peer-listen 127.0.0.1:9875": false,
		"--bootstrap-expect 0 --peer-network-trusted": false,
	} {
		if got := mustConfig(t, strings.Fields(args)...).DefaultsToLoopback; got != want {
			t.Errorf("%q: DefaultsToLoopback is %v", args, got)
		}
	}
}

func TestPrecedence(t *testing.T) {
	file := writeFile(t, "listenPort=1001\nbindAddress=127.0.0.2\nnodeId=from-file\nlogJson=true\nraftProfile=wan\njoin=a:1, b:1\nbootstrapExpect=0\npeerSecretFile=peer.secret\n")
	cfg := mustConfig(t, "-c", file)
	if got := cfg.Listen.String() + " " + cfg.NodeID + " " + valueIn(cfg, settings.RaftProfile) + " " + fmt.Sprint(cfg.Join); got != "127.0.0.2:1001 from-file wan [a:1 b:1]" {
		t.Errorf("from the file: %s", got)
	}
	if valueIn(cfg, settings.LogJSON) != "true" || !cfg.WAN || !cfg.NodeIDGiven || cfg.BootstrapExpect != 0 {
		t.Errorf("from the file: %+v", cfg)
	}

	t.Setenv("NAMESRV_LISTEN", "127.0.0.3:1002")
	t.Setenv("NAMESRV_NODE_ID", "from-env")
	t.Setenv("NAMESRV_JOIN", "")
	t.Setenv("NAMESRV_LOG_JSON", "false")
	t.Setenv("NAMESRV_CONFIG_FILE", file)
	cfg = mustConfig(t)
	if got := cfg.Listen.String() + " " + cfg.NodeID + " " + valueIn(cfg, settings.RaftProfile) + " " + fmt.Sprint(cfg.Join); got != "127.0.0.3:1002 from-env wan [a:1 b:1]" {
		t.Errorf("environment over file: %s", got)
	}
	if valueIn(cfg, settings.LogJSON) != "false" {
		t.Error("NAMESRV_LOG_JSON=false does not win over the file")
	}

	cfg = mustConfig(t, "--listen", ":1003", "--node-id", "from-flag")
	if got := cfg.Listen.String() + " " + cfg.NodeID; got != "0.0.0.0:1003 from-flag" {
		t.Errorf("flag over environment: %s", got)
	}
	shown := string(cfg.Settings.Render())
	for _, line := range []string{"bindAddress=0.0.0.0", "listenPort=1003", "nodeId=from-flag", "raftProfile=wan", "configStorePath=" + file} {
		if !strings.Contains("\n"+shown, "\n"+line+"\n") {
			t.Errorf("the shown settings lack %s:\n%s", line, shown)
		}
	}
}

func TestPeersOfAGroup(t *testing.T) {
	list := "ns1:9875,NS2:9875,[2001:db8::3]:9875"
	cfg := mustConfig(t, "--bootstrap-expect", "3", "--join", list, "--peer-advertise", "ns2:9875",
		"--admin-listen", "0.0.0.0:9874", "--admin-token-file", "token", "--advertise", "ns2:9876", "--peer-secret-file", "peer.secret")
	if cfg.PeerListen.String() != "0.0.0.0:9875" || cfg.BootstrapExpect != 3 || len(cfg.Join) != 3 {
		t.Errorf("a peer of three: %+v", cfg)
	}
	for name, args := range map[string][]string{
		"waiting":           {"--bootstrap-expect", "0", "--peer-secret-file", "peer.secret"},
		"asking":            {"--bootstrap-expect", "0", "--join", "ns1:9875", "--peer-secret-file", "peer.secret"},
		"on loopback":       {"--bootstrap-expect", "0", "--peer-listen", "127.0.0.1:9875"},
		"with certificates": {"--bootstrap-expect", "0", "--peer-ca", "ca.pem", "--peer-cert", "n1.pem", "--peer-key", "n1-key.pem"},
		"one that may grow": {"--bootstrap-expect", "1", "--peer-network-trusted"},
		"one, spelt out":    {"--bootstrap-expect", "1", "--join", "ns1:9875", "--peer-advertise", "ns1:9875", "--peer-network-trusted"},
		"any free ports":    {"--listen", "127.0.0.1:0", "--peer-listen", "127.0.0.1:0", "--admin-listen", "127.0.0.1:0"},
		"one port each":     {"--listen", "127.0.0.1:99", "--peer-listen", "127.0.0.2:99"},
	} {
		if _, err := configOf(t, args...); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTLSProperties(t *testing.T) {
	file := writeFile(t, "tls.server.certPath=c-of-file\ntls.server.keyPath=k-of-file\n")
	cfg := mustConfig(t, "-c", file, "-D", "tls.server.certPath=c,of,flag", "-D=tls.server.keyPassword=p=of=flag")
	for name, want := range map[string]string{"tls.server.certPath": "c,of,flag", "tls.server.keyPath": "k-of-file", "tls.server.keyPassword": "p=of=flag"} {
		if got := valueIn(cfg, name); got != want {
			t.Errorf("%s=%s, want %s", name, got, want)
		}
	}
	if shown := string(cfg.Settings.Render()); strings.Contains(shown, "assword") || !strings.Contains(shown, "tls.server.certPath=c,of,flag\n") {
		t.Errorf("shown:\n%s", shown)
	}
}
