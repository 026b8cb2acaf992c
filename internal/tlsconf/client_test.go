package tlsconf

import (
	"crypto/tls"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/go-hclog"

	"namesrv/internal/settings"
	"namesrv/remoting/handshake"
)

// mustLoadTLS returns the TLS settings of a test server. Its arguments are the text of the separate TLS property file,
// and settings from the configuration of the server.
func mustLoadTLS(t *testing.T, file string, stock map[string]string) tlsSettings {
	t.Helper()
	cfg := newConfig(t, stock)
	var err error
	if cfg.Settings, err = cfg.Settings.With(map[string]string{settings.TLSConfigFile: writeFile(t, file)}); err != nil {
		t.Fatal(err)
	}
	loaded, err := loadTLSSettings(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return loaded
}

func TestTLSDefaults(t *testing.T) {
	s := mustLoadTLS(t, "", nil)
	if diff := cmp.Diff(handshake.ServerTLS{SelfSigned: true}, s.server()); diff != "" {
		t.Errorf("server (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(handshake.ClientTLS{}, s.client()); diff != "" {
		t.Errorf("client (-want +got):\n%s", diff)
	}
	if mode := ClientMode(s.cfg); mode != handshake.Permissive {
		t.Errorf("mode %v", mode)
	}
	if dial, err := BrokerDial(s.cfg, ClientMode(s.cfg)); dial != nil || err != nil {
		t.Errorf("connections to brokers use TLS, %v", err)
	}
}

func TestTLSFileTakesPrecedence(t *testing.T) {
	s := mustLoadTLS(t, "tls.server.keyPath=k-of-file\ntls.server.trustCertPath=t-of-file\ntls.server.authClient=TRUE\ntls.server.mode=disabled\n", map[string]string{
		"tls.test.mode.enable": "false", "tls.server.certPath": "c", "tls.server.keyPath": "k", "tls.server.keyPassword": "p",
		"tls.server.trustCertPath": "t", "tls.server.need.client.auth": "REQUIRE"})
	want := handshake.ServerTLS{
		Identity:   handshake.Identity{CertFile: "c", KeyFile: "k-of-file", KeyPassword: "p"},
		ClientAuth: tls.RequireAndVerifyClientCert, TrustFile: "t-of-file",
	}
	if diff := cmp.Diff(want, s.server()); diff != "" {
		t.Errorf("server (-want +got):\n%s", diff)
	}
	if mode := ClientMode(s.cfg); mode != handshake.Permissive {
		t.Errorf("the mode comes from the file: %v", mode)
	}
}

func TestTLSToBrokers(t *testing.T) {
	s := mustLoadTLS(t, "tls.test.mode.enable=false\ntls.client.certPath=c\ntls.client.keyPath=k\ntls.client.keyPassword=p\ntls.client.authServer=true\ntls.client.trustCertPath=t\n", nil)
	want := handshake.ClientTLS{Identity: handshake.Identity{CertFile: "c", KeyFile: "k", KeyPassword: "p"}, VerifyServer: true, TrustFile: "t"}
	if diff := cmp.Diff(want, s.client()); diff != "" {
		t.Errorf("client (-want +got):\n%s", diff)
	}
	tests := []struct {
		name, setting, value string
		tls                  bool
	}{
		{"enabled", settings.TLSEnable, "True", true},
		{"not enabled", settings.TLSEnable, "no", false},
		{"enforced on the client port", settings.TLSServerMode, "enforcing", true},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			cfg := newConfig(t, map[string]string{tc.setting: tc.value})
			dial, err := BrokerDial(cfg, ClientMode(cfg))
			if err != nil || (dial != nil) != tc.tls {
				t.Errorf("TLS %v, %v; want %v", dial != nil, err, tc.tls)
			}
		})
	}
}

func TestUnknownTLSValues(t *testing.T) {
	cfg := newConfig(t, map[string]string{"tls.server.mode": "enforce", "tls.server.need.client.auth": "always"})
	log := logInto(cfg)
	if _, err := ClientGate(cfg, ClientMode(cfg)); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"value=enforce", "using permissive", "auth=always"} {
		if !strings.Contains(log.String(), part) {
			t.Errorf("log lacks %q:\n%s", part, log)
		}
	}
}

func TestEnforcedTLSNeedsItsFiles(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	tests := []struct {
		name  string
		stock map[string]string
		part  string
	}{
		{"no certificate", map[string]string{"tls.test.mode.enable": "false"}, "tls.server.certPath and tls.server.keyPath"},
		{"a missing certificate", map[string]string{"tls.test.mode.enable": "false", "tls.server.certPath": missing, "tls.server.keyPath": "x"}, missing},
		{"a missing file", map[string]string{"tls.config.file": missing}, "tls.config.file " + missing},
		{"an invalid file", map[string]string{"tls.config.file": writeFile(t, `a=\u00`)}, "tls.config.file"},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			if _, err := ClientGate(newConfig(t, tc.stock), handshake.Enforcing); err == nil || !strings.Contains(err.Error(), tc.part) {
				t.Errorf("enforcing: %v, want %q", err, tc.part)
			}
			for _, mode := range []handshake.Mode{handshake.Permissive, handshake.Disabled} {
				if _, err := ClientGate(newConfig(t, tc.stock), mode); err != nil {
					t.Errorf("%s: %v", mode, err)
				}
			}
		})
	}
}

func TestCheckLogsTheConfiguredMode(t *testing.T) {
	var log strings.Builder
	cfg := newConfig(t, nil)
	cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, Level: hclog.Debug})
	if err := Check(cfg); err != nil || !strings.Contains(log.String(), "mode=permissive") {
		t.Errorf("error %v, log:\n%s", err, &log)
	}
}
