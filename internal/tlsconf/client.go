package tlsconf

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/settings"
	"namesrv/internal/util/input"
	"namesrv/internal/util/properties"
	"namesrv/remoting/handshake"
	"namesrv/server/config"
)

// apacheTLSFile is the default path of the TLS property file in the Apache name server (setting tls.config.file).
const apacheTLSFile = "/etc/rocketmq/tls.properties"

// tlsSettings contains the TLS settings for connections with clients and brokers, under the names that the Apache name
// server uses. They come from the configuration of the server and from a separate TLS property file, whose path is the
// setting tls.config.file.
type tlsSettings struct {
	cfg  *config.Config
	file map[string]string // content of the file that tls.config.file names; it takes precedence over cfg.Settings

	errors       []error  // lines of the file that leave a port less protected than they ask for
	clientErrors []error  // those of them that concern connections to brokers
	warnings     []string // other lines without effect
}

// loadTLSSettings reads the TLS property file that tls.config.file names. The file at the default
// path may be missing. A file that the user named must exist: without it, the server would use a
// self-signed certificate and accept every client.
func loadTLSSettings(cfg *config.Config) (tlsSettings, error) {
	s := tlsSettings{cfg: cfg}
	path := s.text(settings.TLSConfigFile)
	named := path != ""
	if !named {
		path = apacheTLSFile
	}
	file, err := readTLSFile(path)
	if errors.Is(err, fs.ErrNotExist) && !named {
		return s, nil
	}
	if err != nil {
		return s, fmt.Errorf("%s %s: %w", settings.TLSConfigFile, path, err)
	}
	s.take(path, file.Lines)
	return s, nil
}

// FileSettings returns the settings that tls.config.file overrides. ClientGate reports the errors of that file.
func FileSettings(cfg *config.Config) map[string]string {
	s, _ := loadTLSSettings(cfg)
	return s.file
}

// text returns the value of a TLS setting, or "" if it has none.
func (s tlsSettings) text(name string) string {
	if value, given := s.file[name]; given {
		return value
	}
	if name == settings.TLSServerPassword || name == settings.TLSClientPassword {
		return s.cfg.Settings.Text(name)
	}
	return input.Trim(s.cfg.Settings.Text(name))
}

// The words that turn a setting on and off. Java takes every word except "true" for false.
var (
	wordsForOn  = []string{"true", "yes", "on", "1"}
	wordsForOff = []string{"false", "no", "off", "0"}
)

// is reports whether the value of a setting is one of the words, in upper or lower case.
func (s tlsSettings) is(name string, words ...string) bool {
	return slices.Contains(words, strings.ToLower(s.text(name)))
}

func (s tlsSettings) isOn(name string) bool { return s.is(name, wordsForOn...) }

// testMode reports whether the server uses a self-signed certificate on the client port. This is the default of the
// Apache name server. There, "yes" turns the test mode off, so that word must not replace a real certificate here.
func (s tlsSettings) testMode() bool { return s.is(settings.TLSTestMode, "", "true") }

// ClientGate returns the gate for the client port, which decides for each new connection whether it
// uses TLS. If TLS is only optional, unusable TLS files disable TLS instead of stopping the server.
func ClientGate(cfg *config.Config, mode handshake.Mode) (*handshake.Acceptor, error) {
	return clientGate(cfg, mode, mode)
}

// clientGate builds a gate in one mode, and logs that the port has the configured one.
func clientGate(cfg *config.Config, mode, configured handshake.Mode) (*handshake.Acceptor, error) {
	log := cfg.Logger.Named("tls")
	values, err := loadTLSSettings(cfg)
	if mode == handshake.Disabled {
		values.auditDisabled(err)
		return handshake.New(handshake.Config{Mode: mode})
	}
	server := values.server()
	if err == nil {
		server.Limits, err = values.limits()
		err = errors.Join(err, values.auditServer())
	}
	if err != nil && mode == handshake.Permissive {
		log.Warn("TLS on the client port is disabled", "error", err)
		return handshake.New(handshake.Config{Mode: handshake.Disabled})
	}
	if err != nil {
		return nil, err
	}
	g, err := handshake.New(handshake.Config{Mode: mode, TLS: server, Logger: log, Inventory: cfg.Certificates})
	if errors.Is(err, handshake.ErrNoFile) {
		err = fmt.Errorf("%s and %s: %w", settings.TLSServerCert, settings.TLSServerKey, err)
	}
	if err != nil {
		return nil, fmt.Errorf("TLS cannot start on the client port: %w", err)
	}
	if !server.SelfSigned && server.ClientAuth >= tls.VerifyClientCertIfGiven {
		values.auditTrust(settings.TLSServerTrust, x509.ExtKeyUsageClientAuth)
	}
	level := hclog.Info
	if server.SelfSigned { // a self-signed certificate is the default, so the log line is only useful for debugging
		level = hclog.Debug
	}
	log.Log(level, "TLS settings of the client port", "mode", configured, "testMode", server.SelfSigned, "certificate", server.Identity.CertFile,
		"needClientAuth", values.text(settings.TLSServerClientAuth), "verifyClient", values.text(settings.TLSServerVerify))
	return g, nil
}

// ClientMode returns whether TLS is disabled, optional or required on the client port (setting tls.server.mode).
// Like the Apache name server, it treats an unknown value as "permissive", which means optional. ClientGate then
// lets no TLS client in.
func ClientMode(cfg *config.Config) handshake.Mode {
	values, err := loadTLSSettings(cfg) // ClientGate reports the error
	name := values.text(settings.TLSServerMode)
	if errors.As(err, new(properties.SyntaxError)) && name == "" {
		return handshake.Enforcing // the file may say so
	}
	mode, known := handshake.ParseMode(strings.ToLower(name))
	if !known && name != "" {
		cfg.Logger.Warn("unknown TLS mode, using permissive", "setting", settings.TLSServerMode, "value", name)
	}
	return mode
}

func (s tlsSettings) server() handshake.ServerTLS {
	return handshake.ServerTLS{
		SelfSigned: s.testMode(),
		Identity: handshake.Identity{CertFile: s.text(settings.TLSServerCert), KeyFile: s.text(settings.TLSServerKey),
			KeyPassword: s.text(settings.TLSServerPassword)},
		ClientAuth: s.clientAuth(),
		TrustFile:  s.text(settings.TLSServerTrust),
	}
}

// clientAuth returns whether clients must show a certificate on the client port, and whether the server verifies it.
func (s tlsSettings) clientAuth() tls.ClientAuthType {
	verify := s.isOn(settings.TLSServerVerify)
	switch value := strings.ToLower(s.text(settings.TLSServerClientAuth)); {
	case value == "optional" && verify:
		return tls.VerifyClientCertIfGiven
	case value == "optional":
		return tls.RequestClientCert
	case value == "require" && verify:
		return tls.RequireAndVerifyClientCert
	case value == "require":
		return tls.RequireAnyClientCert
	}
	return tls.NoClientCert
}

type dialFunc = func(context.Context, string) (net.Conn, error)

// BrokerDial returns the function that opens TLS connections to brokers, or nil for plain TCP. The
// server uses TLS if tls.enable is true, or if the client port accepts only TLS. If the settings cannot be honoured, the
// function connects to no broker, so that the server can still serve its clients.
func BrokerDial(cfg *config.Config, mode handshake.Mode) (func(context.Context, string) (net.Conn, error), error) {
	dial, refusal, err := brokerDial(cfg, mode)
	if refusal == nil {
		return dial, err
	}
	cfg.Logger.Warn("TLS connections to brokers are refused", "error", refusal)
	return func(context.Context, string) (net.Conn, error) { return nil, fmt.Errorf("TLS to brokers: %w", refusal) }, nil
}

// VerifiesBrokers reports whether TLS connections to brokers verify the broker's certificate.
func VerifiesBrokers(cfg *config.Config) bool {
	values, err := loadTLSSettings(cfg)
	return err == nil && values.client().VerifyServer
}

// brokerDial returns a refusal for settings that cannot be honoured, and an error for files that cannot be used.
func brokerDial(cfg *config.Config, mode handshake.Mode) (dial dialFunc, refusal, err error) {
	values, err := loadTLSSettings(cfg)
	if mode != handshake.Enforcing && !values.isOn(settings.TLSEnable) {
		return nil, values.auditPlainClient(), nil
	}
	if err != nil {
		return nil, nil, err
	}
	client := values.client()
	client.Network, client.Inventory = cfg.Network, cfg.Certificates
	client.Limits, err = values.limits()
	if refusal = errors.Join(err, values.auditClient()); refusal != nil {
		return nil, refusal, nil
	}
	if dial, err = handshake.NewDialer(client, cfg.Logger.Named("tls")); err != nil {
		return nil, nil, fmt.Errorf("TLS to brokers: %w", err)
	}
	if client.VerifyServer {
		values.auditTrust(settings.TLSClientTrust, x509.ExtKeyUsageServerAuth)
	}
	return dial, nil, nil
}

func (s tlsSettings) client() handshake.ClientTLS {
	if s.testMode() {
		return handshake.ClientTLS{}
	}
	return handshake.ClientTLS{
		Identity: handshake.Identity{CertFile: s.text(settings.TLSClientCert), KeyFile: s.text(settings.TLSClientKey),
			KeyPassword: s.text(settings.TLSClientPassword)},
		VerifyServer: s.isOn(settings.TLSClientVerify),
		TrustFile:    s.text(settings.TLSClientTrust),
	}
}
