package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"namesrv/cmd/namesrv/internal/cliutil"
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

func TestServerRefuses(t *testing.T) {
	empty, words := writeFile(t, "\n"), writeFile(t, "two words")
	perhaps := writeFile(t, "logJson=perhaps\n")
	maybe := writeFile(t, "enableTopicList=maybe\n")
	broken, ports := writeFile(t, "a=1\nb=\\uZZ\n"), writeFile(t, "listenPort=70000\n")
	tests := []struct {
		name  string
		args  []string
		parts []string
	}{
		{"no such file", []string{"-c", "/nonexistent"}, []string{"-c", "/nonexistent"}},
		{"a file that does not parse", []string{"-c", broken}, []string{broken, "line 2"}},
		{"a setting of another kind", []string{"--check", "-c", maybe}, []string{maybe, `enableTopicList: "maybe" is neither true nor false`}},
		{"a setting out of range", []string{"-c", ports}, []string{ports, "listenPort is 70000"}},
		{"a switch that is neither", []string{"-c", perhaps}, []string{"--log-json", "perhaps"}},
		{"an address without port", []string{"--listen", "9876"}, []string{"--listen", "HOST:PORT"}},
		{"a port out of range", []string{"--listen", ":70000"}, []string{"--listen", "65535"}},
		{"a strange host", []string{"--peer-listen", "a/b:1"}, []string{"--peer-listen"}},
		{"advertising nothing", []string{"--advertise", "0.0.0.0:9876"}, []string{"--advertise", "0.0.0.0:9876", "others can connect to"}},
		{"advertising nothing in IPv6", []string{"--peer-advertise", "[::]:9875"}, []string{"--peer-advertise", "others can connect to"}},
		{"advertising no port", []string{"--advertise", "a:0"}, []string{"--advertise", "port 0"}},
		{"one port twice", []string{"--listen", ":9875", "--peer-listen", "127.0.0.1:9875"}, []string{"--listen", "--peer-listen", "same port"}},
		{"no number of peers", []string{"--bootstrap-expect", "three"}, []string{"--bootstrap-expect", "three"}},
		{"a negative number of peers", []string{"--bootstrap-expect", "-1"}, []string{"--bootstrap-expect"}},
		{"peers without a number", []string{"--join", "a:1,b:1"}, []string{"--join needs --bootstrap-expect: 2"}},
		{"too few peers", []string{"--bootstrap-expect", "3", "--join", "a:1,b:1"}, []string{"exactly 3", "got 2"}},
		{"no peers", []string{"--bootstrap-expect", "3"}, []string{"exactly 3", "got 0"}},
		{"not among the peers", []string{"--bootstrap-expect", "2", "--join", "a:1,b:1", "--peer-advertise", "c:1"}, []string{"--peer-advertise", "c:1", "a:1,b:1", "NAMESRV_BOOTSTRAP_EXPECT=0"}},
		{"an additional peer", []string{"--bootstrap-expect", "2", "--join", "a:1,b:1,c:1", "--peer-advertise", "c:1"},
			[]string{"existing cluster", "--bootstrap-expect 0"}},
		{"a peer twice", []string{"--bootstrap-expect", "2", "--join", "a:1,A:1", "--peer-advertise", "a:1"}, []string{"--join", "listed twice"}},
		{"a peer nowhere", []string{"--bootstrap-expect", "0", "--join", "0.0.0.0:1"}, []string{"--join", "others can connect to"}},
		{"half of TLS", []string{"--peer-ca", "ca.pem"}, []string{"--peer-ca", "--peer-cert", "--peer-key"}},
		{"a secret beside certificates", []string{"--peer-secret-file", "s", "--peer-ca", "ca.pem", "--peer-cert", "n1.pem", "--peer-key", "n1-key.pem"}, []string{"--peer-secret-file and --peer-ca", "mutually exclusive"}},
		{"an open peer port", []string{"--bootstrap-expect", "0"}, []string{"--peer-listen 0.0.0.0:9875", "add --peer-secret-file FILE", "--peer-network-trusted"}},
		{"an open peer port of a server on its own", []string{"--peer-listen", "192.0.2.1:9875"}, []string{"--peer-listen 192.0.2.1:9875", "add --peer-secret-file FILE"}},
		{"an open HTTP port", []string{"--admin-listen", "0.0.0.0:9874"}, []string{"--admin-listen", "--admin-token-file"}},
		{"no token file", []string{"--admin-token-file", "/nonexistent"}, []string{"--admin-token-file", "/nonexistent"}},
		{"an empty token", []string{"--admin-token-file", empty}, []string{"--admin-token-file", "a single token"}},
		{"a token of two words", []string{"--admin-token-file", words}, []string{"a single token"}},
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
			runProgram(t, append([]string{"server"}, tc.args...)...).oneLine(t, cliutil.ExitFailed, tc.parts...)
		})
	}
}

func TestServerRefusesItsEnvironment(t *testing.T) {
	t.Run("serialization", func(t *testing.T) {
		t.Setenv("ROCKETMQ_SERIALIZE_TYPE", "XML")
		runProgram(t, "server").oneLine(t, cliutil.ExitFailed, "ROCKETMQ_SERIALIZE_TYPE", "JSON, ROCKETMQ")
	})
}

func TestPrintConfig(t *testing.T) {
	file := writeFile(t, "socksProxyConfig = hello\r\norderMessageEnable=TRUE\r\n")
	got := runProgram(t, "server", "-p", "-c", file, "-n", "ignored:9876")
	if got.code != cliutil.ExitDone {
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

// TestUnknownVariables promises that variables of other programs do no harm, that a typo fails --check, and that a typo in
// a security setting stops the start.
func TestUnknownVariables(t *testing.T) {
	for name, value := range map[string]string{
		"NAMESRV_ADDR": "ns1:9876", "NAMESRV_SERVICE_HOST": "10.0.0.1", "NAMESRV_SERVICE_PORT_CLIENTS": "9876", "NAMESRV_PORT": "tcp://10.0.0.1:9876",
		"NAMESRV_ADMIN_PORT_9874_TCP_ADDR": "10.0.0.1", "NAMESRV_TIMEOUT": "5s", "NAMESRV_CLUSTER_DIR": "x",
	} {
		t.Setenv(name, value)
	}
	if got := runProgram(t, "server", "--check"); got.code != cliutil.ExitDone || got.stdout != "the settings are valid\n" {
		t.Errorf("%+v", got)
	}
	t.Setenv("NAMESRV_PORT", "9876")
	t.Setenv("NAMESRV_ADMIN_PORT", "9874")
	if got := runProgram(t, "server", "--check"); got.code != cliutil.ExitDone || !strings.Contains(got.stderr, "NAMESRV_PORT: it is ignored") {
		t.Errorf("%+v", got)
	}
	t.Setenv("NAMESRV_DATADIR", "x")
	runProgram(t, "server", "--check").oneLine(t, cliutil.ExitFailed, "unknown variable NAMESRV_DATADIR", "did you mean NAMESRV_DATA_DIR?")
	t.Setenv("NAMESRV_CHANGE_FROM", "10.0.0.0/8")
	t.Setenv("NAMESRV_TLS_SERVER_MODE", "enforcing")
	runProgram(t, "server", "-p").oneLine(t, cliutil.ExitFailed, "did you mean NAMESRV_CHANGES_FROM?", "set tls.server.mode in the configuration file")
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
		{"keys of the stock server", []string{"-c", writeFile(t, "kvConfigPath="+filepath.ToSlash(writeFile(t, "{")))}, "import failed"},
		{"a data directory", []string{"--data-dir", writeFile(t, "")}, "--data-dir"},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "data")
			runProgram(t, append([]string{"server", "--check", "--data-dir", dir}, tc.args...)...).oneLine(t, cliutil.ExitFailed, tc.part)
			if _, err := os.Stat(dir); err == nil {
				t.Error("the data directory was created")
			}
		})
	}
}

func TestServerRefusesProperties(t *testing.T) {
	for _, value := range []string{"tls.server.mode", "tls.server.modus=x", "listenPort=1", "=x"} {
		runProgram(t, "server", "-D", value).oneLine(t, cliutil.ExitFailed, `-D "`+strings.SplitN(value, "=", 2)[0])
	}
}
