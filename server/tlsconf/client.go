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

	"namesrv/internal/files"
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
	text, err := files.Read(path, properties.MaxSize)
	if errors.Is(err, fs.ErrNotExist) && !named {
		return s, nil
	}
	if err == nil {
		s.file, err = properties.Parse(text)
	}
	if err != nil {
		return s, fmt.Errorf("%s %s: %w", settings.TLSConfigFile, path, err)
	}
	for _, name := range []string{settings.TLSServerMode, settings.TLSEnable, settings.TLSConfigFile} {
		delete(s.file, name) // the Apache name server ignores these three settings in the TLS property file
	}
	return s, nil
}

// text returns the value of a TLS setting, or "" if it has none.
func (s tlsSettings) text(name string) string {
	if value, given := s.file[name]; given {
		return value
	}
	return s.cfg.Settings.Text(name)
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
	if err != nil && mode == gate.Permissive {
		log.Warn("TLS on the client port is disabled", "error", err)
		return gate.New(gate.Config{Mode: gate.Disabled})
	}
	if err != nil {
		return nil, err
	}
	server := values.server()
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
// Like the Apache name server, it treats an unknown value as "permissive", which means optional.
func ClientMode(cfg *config.Config) gate.Mode {
	name := cfg.Settings.Text(settings.TLSServerMode)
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

// clientAuth returns whether clients must show a certificate on the client port, and whether the server verifies it. If
// the setting has an unknown value, clients need no certificate, as with the Apache name server.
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
	case value != "" && value != "none":
		s.cfg.Logger.Warn("unknown value, so clients need no certificate", "setting", settings.TLSServerClientAuth, "value", value)
	}
	return tls.NoClientCert
}

// BrokerDial returns the function that opens TLS connections to brokers, or nil for plain TCP. The
// server uses TLS if tls.enable is true, or if the client port accepts only TLS.
func BrokerDial(cfg *config.Config, mode gate.Mode) (func(context.Context, string) (net.Conn, error), error) {
	if !strings.EqualFold(cfg.Settings.Text(settings.TLSEnable), "true") && mode != gate.Enforcing {
		return nil, nil
	}
	values, err := loadTLSSettings(cfg)
	if err != nil {
		return nil, err
	}
	dial, err := gate.NewDialer(values.client(), cfg.Logger.Named("tls"))
	if err != nil {
		return nil, fmt.Errorf("TLS to brokers: %w", err)
	}
	return dial, nil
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
