package tlsconf

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"strings"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/input"
	"namesrv/internal/properties"
	"namesrv/internal/settings"
	"namesrv/remoting/gate"
	"namesrv/server/config"
)

// stockTLSFile is the default path of the TLS property file in the Apache name server (setting tls.config.file).
const stockTLSFile = "/etc/rocketmq/tls.properties"

// tlsSettings contains the TLS settings for connections with clients and brokers, under the names that the Apache name
// server uses. They come from the configuration of the server and from a separate TLS property file, whose path is the
// setting tls.config.file.
type tlsSettings struct {
	cfg  *config.Config
	file map[string]string // content of the file that tls.config.file names; it takes precedence over cfg.Settings

	mistakes []error  // lines of the file that leave a port less protected than they ask for
	warnings []string // other lines without effect
}

// loadTLSSettings reads the TLS property file that tls.config.file names. The file at the default
// path may be missing. A file that the user named must exist: without it, the server would use a
// self-signed certificate and accept every client.
func loadTLSSettings(cfg *config.Config) (tlsSettings, error) {
	s := tlsSettings{cfg: cfg}
	path := s.text(settings.TLSConfigFile)
	named := path != ""
	if !named {
		path = stockTLSFile
	}
	file, err := properties.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) && !named {
		return s, nil
	}
	if err != nil {
		return s, fmt.Errorf("%s %s: %w", settings.TLSConfigFile, path, err)
	}
	s.take(path, file.Lines)
	return s, nil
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

// isTrue reads a boolean like Java: everything except "true" is false. If the setting has no value, the result is the
// given default.
func (s tlsSettings) isTrue(name string, def bool) bool {
	value := s.text(name)
	if value == "" {
		return def
	}
	return strings.EqualFold(value, "true")
}

// testMode reports whether the server uses a self-signed certificate on the client port. This is the default of the
// Apache name server.
func (s tlsSettings) testMode() bool { return s.isTrue(settings.TLSTestMode, true) }

// ClientGate returns the gate for the client port, which decides for each new connection whether it
// uses TLS. If TLS is only optional, unusable TLS files disable TLS instead of stopping the server.
func ClientGate(cfg *config.Config, mode gate.Mode) (*gate.Gate, error) {
	log := cfg.Logger.Named("tls")
	if mode == gate.Disabled {
		return gate.New(gate.Config{Mode: mode})
	}
	values, err := loadTLSSettings(cfg)
	server := values.server()
	if err == nil {
		server.Limits, err = values.limits()
		err = errors.Join(err, values.auditServer())
	}
	if err != nil && mode == gate.Permissive {
		log.Warn("TLS on the client port is disabled", "error", err)
		return gate.New(gate.Config{Mode: gate.Disabled})
	}
	if err != nil {
		return nil, err
	}
	g, err := gate.New(gate.Config{Mode: mode, TLS: server, Logger: log})
	if errors.Is(err, gate.ErrNoFile) {
		err = fmt.Errorf("%s and %s: %w", settings.TLSServerCert, settings.TLSServerKey, err)
	}
	if err != nil {
		return nil, fmt.Errorf("TLS cannot start on the client port: %w", err)
	}
	level := hclog.Info
	if server.SelfSigned { // a self-signed certificate is the default, so the log line is only useful for debugging
		level = hclog.Debug
	}
	log.Log(level, "TLS settings of the client port", "mode", mode, "testMode", server.SelfSigned, "certificate", server.Identity.CertFile,
		"needClientAuth", values.text(settings.TLSServerClientAuth), "verifyClient", values.text(settings.TLSServerVerify))
	return g, nil
}

// ClientMode returns whether TLS is disabled, optional or required on the client port (setting tls.server.mode).
// Like the Apache name server, it treats an unknown value as "permissive", which means optional. ClientGate then
// lets no TLS client in.
func ClientMode(cfg *config.Config) gate.Mode {
	name := input.Trim(cfg.Settings.Text(settings.TLSServerMode))
	mode, known := gate.ParseMode(name)
	if !known && name != "" {
		cfg.Logger.Warn("unknown TLS mode, using permissive", "setting", settings.TLSServerMode, "value", name)
	}
	return mode
}

func (s tlsSettings) server() gate.ServerTLS {
	return gate.ServerTLS{
		SelfSigned: s.testMode(),
		Identity: gate.Identity{CertFile: s.text(settings.TLSServerCert), KeyFile: s.text(settings.TLSServerKey),
			KeyPassword: s.text(settings.TLSServerPassword)},
		ClientAuth: s.clientAuth(),
		TrustFile:  s.text(settings.TLSServerTrust),
	}
}

// clientAuth returns whether clients must show a certificate on the client port, and whether the server verifies it.
func (s tlsSettings) clientAuth() tls.ClientAuthType {
	verify := s.isTrue(settings.TLSServerVerify, false)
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

// BrokerDial returns the function that opens TLS connections to brokers, or nil for plain TCP. The
// server uses TLS if tls.enable is true, or if the client port accepts only TLS.
func BrokerDial(cfg *config.Config, mode gate.Mode) (func(context.Context, string) (net.Conn, error), error) {
	if !strings.EqualFold(input.Trim(cfg.Settings.Text(settings.TLSEnable)), "true") && mode != gate.Enforcing {
		return nil, nil
	}
	values, err := loadTLSSettings(cfg)
	if err != nil {
		return nil, err
	}
	if err := values.auditClient(); err != nil {
		return refuseDial(cfg, err), nil
	}
	client := values.client()
	if client.Limits, err = values.limits(); err != nil {
		return refuseDial(cfg, err), nil
	}
	dial, err := gate.NewDialer(client, cfg.Logger.Named("tls"))
	if err != nil {
		return nil, fmt.Errorf("TLS to brokers: %w", err)
	}
	return dial, nil
}

// refuseDial returns a function that connects to no broker, so that the server can still serve its clients.
func refuseDial(cfg *config.Config, err error) func(context.Context, string) (net.Conn, error) {
	cfg.Logger.Warn("TLS connections to brokers are refused", "error", err)
	return func(context.Context, string) (net.Conn, error) { return nil, fmt.Errorf("TLS to brokers: %w", err) }
}

func (s tlsSettings) client() gate.ClientTLS {
	if s.testMode() {
		return gate.ClientTLS{}
	}
	return gate.ClientTLS{
		Identity: gate.Identity{CertFile: s.text(settings.TLSClientCert), KeyFile: s.text(settings.TLSClientKey),
			KeyPassword: s.text(settings.TLSClientPassword)},
		VerifyServer: s.isTrue(settings.TLSClientVerify, false),
		TrustFile:    s.text(settings.TLSClientTrust),
	}
}
