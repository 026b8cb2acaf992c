package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"

	"namesrv/internal/settings"
	"namesrv/nameserver"
	"namesrv/remoting/protocol"
	"namesrv/server"
)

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
func configOf(t *testing.T, args ...string) (*server.Config, error) {
	t.Helper()
	var cfg *server.Config
	var out bytes.Buffer
	app := newApp(strings.NewReader(""), &out, &out)
	app.Command(serverName).Action = func(c *cli.Context) (err error) {
		cfg, err = loadConfig(c)
		return err
	}
	err := app.RunContext(t.Context(), append([]string{"namesrv", serverName}, args...))
	return cfg, err
}

func mustConfig(t *testing.T, args ...string) *server.Config {
	t.Helper()
	cfg, err := configOf(t, args...)
	if err != nil {
		t.Fatalf("load %v: %v", args, err)
	}
	return cfg
}

// valueIn returns the value of a setting as "namesrv config get" prints it.
func valueIn(cfg *server.Config, name string) string {
	value, _ := cfg.Settings.Value(name)
	return value
}

func TestDefaultsMakeACompleteServer(t *testing.T) {
	t.Setenv("HOME", "/home/u")
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	cfg := mustConfig(t)
	got := []any{cfg.NodeID, cfg.NodeIDGiven, cfg.DataDir, cfg.Listen.String(), cfg.Advertise.String(), cfg.PeerListen.String(),
		cfg.PeerAdvertise.String(), cfg.AdminListen.String(), cfg.AdminAdvertise.String(), cfg.BootstrapExpect, len(cfg.Join),
		cfg.WAN, cfg.LocalReads, cfg.WithoutLeader, valueIn(cfg, settings.LogLevel), valueIn(cfg, settings.LogJSON), cfg.Serialize, cfg.Settings.Text(settings.KVConfigPath)}
	want := []any{host, false, "/home/u/namesrv/raft", "0.0.0.0:9876", host + ":9876", "127.0.0.1:9875",
		"127.0.0.1:9875", "127.0.0.1:9874", "127.0.0.1:9874", server.Standalone, 0,
		false, false, nameserver.AnswerRoutes, "info", "false", protocol.JSON, "/home/u/namesrv/kvConfig.json"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("defaults (-want +got):\n%s", diff)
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

func TestServerRefuses(t *testing.T) {
	empty, words := writeFile(t, "\n"), writeFile(t, "two words")
	perhaps := writeFile(t, "logJson=perhaps\n")
	maybe := writeFile(t, "enableTopicList=maybe\n")
	broken, ports, test := writeFile(t, "a=1\nb=\\uZZ\n"), writeFile(t, "listenPort=70000\n"), writeFile(t, "clusterTest=true\n")
	tests := []struct {
		name  string
		args  []string
		parts []string
	}{
		{"no such file", []string{"-c", "/nonexistent"}, []string{"-c", "/nonexistent"}},
		{"a file that does not parse", []string{"-c", broken}, []string{broken, "line 2"}},
		{"a setting of another kind", []string{"-c", maybe}, []string{maybe, `enableTopicList: "maybe" is neither true nor false`}},
		{"a setting out of range", []string{"-c", ports}, []string{ports, "listenPort is 70000"}},
		{"a setting without support", []string{"-c", test}, []string{"clusterTest is not supported"}},
		{"a switch that is neither", []string{"-c", perhaps}, []string{"--log-json", "perhaps"}},
		{"an address without port", []string{"--listen", "9876"}, []string{"--listen", "HOST:PORT"}},
		{"a port out of range", []string{"--listen", ":70000"}, []string{"--listen", "65535"}},
		{"a strange host", []string{"--peer-listen", "a/b:1"}, []string{"--peer-listen"}},
		{"advertising nothing", []string{"--advertise", "0.0.0.0:9876"}, []string{"--advertise", "0.0.0.0:9876", "others can connect to"}},
		{"advertising nothing in IPv6", []string{"--peer-advertise", "[::]:9875"}, []string{"--peer-advertise", "others can connect to"}},
		{"advertising no port", []string{"--advertise", "a:0"}, []string{"--advertise", "port 0"}},
		{"one port twice", []string{"--listen", ":9875"}, []string{"--listen", "--peer-listen", "same port"}},
		{"no number of peers", []string{"--bootstrap-expect", "three"}, []string{"--bootstrap-expect", "three"}},
		{"a negative number of peers", []string{"--bootstrap-expect", "-1"}, []string{"--bootstrap-expect"}},
		{"peers without a number", []string{"--join", "a:1,b:1"}, []string{"--join needs --bootstrap-expect: 2"}},
		{"too few peers", []string{"--bootstrap-expect", "3", "--join", "a:1,b:1"}, []string{"exactly 3", "there are 2"}},
		{"no peers", []string{"--bootstrap-expect", "3"}, []string{"exactly 3", "there are 0"}},
		{"not among the peers", []string{"--bootstrap-expect", "2", "--join", "a:1,b:1", "--peer-advertise", "c:1"}, []string{"--peer-advertise", "c:1", "a:1,b:1"}},
		{"a peer twice", []string{"--bootstrap-expect", "2", "--join", "a:1,A:1", "--peer-advertise", "a:1"}, []string{"--join", "listed twice"}},
		{"a peer nowhere", []string{"--bootstrap-expect", "0", "--join", "0.0.0.0:1"}, []string{"--join", "others can connect to"}},
		{"half of TLS", []string{"--peer-ca", "ca.pem"}, []string{"--peer-ca", "--peer-cert", "--peer-key"}},
		{"a secret beside certificates", []string{"--peer-secret-file", "s", "--peer-ca", "ca.pem", "--peer-cert", "n1.pem", "--peer-key", "n1-key.pem"}, []string{"--peer-secret-file and --peer-ca", "one of them"}},
		{"an open peer port", []string{"--bootstrap-expect", "0"}, []string{"--peer-listen 0.0.0.0:9875", "add --peer-secret-file FILE", "--peer-network-trusted"}},
		{"an open peer port of a server on its own", []string{"--peer-listen", "192.0.2.1:9875"}, []string{"--peer-listen 192.0.2.1:9875", "add --peer-secret-file FILE"}},
		{"an open HTTP port", []string{"--admin-listen", "0.0.0.0:9874"}, []string{"--admin-listen", "--admin-token-file"}},
		{"no token file", []string{"--admin-token-file", "/nonexistent"}, []string{"--admin-token-file", "/nonexistent"}},
		{"an empty token", []string{"--admin-token-file", empty}, []string{"--admin-token-file", "one word"}},
		{"a token of two words", []string{"--admin-token-file", words}, []string{"one word"}},
		{"a strange name", []string{"--node-id", "n1@host"}, []string{"--node-id", "n1@host"}},
		{"a log level", []string{"--log-level", "loud"}, []string{"--log-level", "loud"}},
		{"a profile", []string{"--raft-profile", "moon"}, []string{"--raft-profile", "lan, wan"}},
		{"a consistency", []string{"--read-consistency", "some"}, []string{"--read-consistency"}},
		{"a network", []string{"--changes-from", "10.1.0.0/16,10.2.0.300"}, []string{"--changes-from", "10.2.0.300"}},
		{"a policy", []string{"--on-no-leader", "panic"}, []string{"--on-no-leader"}},
		{"several at once", []string{"--on-no-leader", "x", "--log-level", "y"}, []string{"--on-no-leader", "--log-level"}},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			runProgram(t, append([]string{"server"}, tc.args...)...).oneLine(t, exitFailed, tc.parts...)
		})
	}
}

func TestServerRefusesItsEnvironment(t *testing.T) {
	t.Run("serialization", func(t *testing.T) {
		t.Setenv("ROCKETMQ_SERIALIZE_TYPE", "XML")
		runProgram(t, "server").oneLine(t, exitFailed, "ROCKETMQ_SERIALIZE_TYPE", "JSON, ROCKETMQ")
	})
	t.Run("no home", func(t *testing.T) {
		t.Setenv("HOME", "")
		runProgram(t, "server").oneLine(t, exitFailed, "--data-dir")
	})
}

func TestPrintConfig(t *testing.T) {
	file := writeFile(t, "socksProxyConfig = hello\r\norderMessageEnable=TRUE\r\n")
	got := runProgram(t, "server", "-p", "-c", file, "-n", "ignored:9876")
	if got.code != exitDone {
		t.Fatalf("exit code %d: %s", got.code, got.stderr)
	}
	for _, line := range []string{"listenPort=9876", "socksProxyConfig=hello", "orderMessageEnable=true", "bindAddress=0.0.0.0"} {
		if !strings.Contains("\n"+got.stdout, "\n"+line+"\n") {
			t.Errorf("stdout lacks %s:\n%s", line, got.stdout)
		}
	}
	if got.stderr != "" {
		t.Errorf("a stock setting without effect causes a warning: %s", got.stderr)
	}
}

// TestUnknownVariables promises that a mistyped environment variable causes an error, but variables of other programs
// do not.
func TestUnknownVariables(t *testing.T) {
	for name, value := range map[string]string{
		"NAMESRV_ADDR": "ns1:9876", "NAMESRV_SERVICE_HOST": "10.0.0.1", "NAMESRV_SERVICE_PORT_CLIENTS": "9876", "NAMESRV_PORT": "tcp://10.0.0.1:9876",
		"NAMESRV_ADMIN_PORT_9874_TCP_ADDR": "10.0.0.1", "NAMESRV_TIMEOUT": "5s", "NAMESRV_CLUSTER_DIR": "x",
	} {
		t.Setenv(name, value)
	}
	if got := runProgram(t, "server", "--check"); got.code != exitDone || got.stdout != "the settings are valid\n" {
		t.Errorf("%+v", got)
	}
	t.Setenv("NAMESRV_DATADIR", "x")
	t.Setenv("NAMESRV_PORT", "9876")
	runProgram(t, "server", "--check").oneLine(t, exitFailed, "unknown variable NAMESRV_DATADIR", "did you mean NAMESRV_DATA_DIR?", "unknown variable NAMESRV_PORT")
}

func TestCheck(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	tests := []struct {
		name string
		args []string
		part string
	}{
		{"a secret", []string{"--peer-secret-file", missing}, missing},
		{"a certificate", []string{"--admin-cert", missing, "--admin-key", missing}, missing},
		{"TLS of clients", []string{"-D", "tls.server.mode=enforcing", "-D", "tls.config.file=" + missing}, missing},
		{"optional TLS of clients", []string{"-D", "tls.test.mode.enable=false", "-D", "tls.server.certPath=" + missing, "-D", "tls.server.keyPath=" + missing}, missing},
		{"a token", []string{"--admin-token-file", missing}, missing},
		{"keys of the stock server", []string{"-c", writeFile(t, "kvConfigPath="+writeFile(t, "{"))}, "cannot be imported"},
		{"a data directory", []string{"--data-dir", writeFile(t, "")}, "--data-dir"},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "data")
			runProgram(t, append([]string{"server", "--check", "--data-dir", dir}, tc.args...)...).oneLine(t, exitFailed, tc.part)
			if _, err := os.Stat(dir); err == nil {
				t.Error("the data directory was created")
			}
		})
	}
}

func TestVariable(t *testing.T) {
	for flag, want := range map[string]string{"node-id": "NAMESRV_NODE_ID", "configFile": "NAMESRV_CONFIG_FILE", "join": "NAMESRV_JOIN"} {
		if got := envVariable(flag); got != want {
			t.Errorf("variable(%s) = %s, want %s", flag, got, want)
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
	for _, value := range []string{"tls.server.mode", "tls.server.modus=x", "listenPort=1", "=x"} {
		runProgram(t, "server", "-D", value).oneLine(t, exitFailed, `-D "`+strings.SplitN(value, "=", 2)[0])
	}
}
