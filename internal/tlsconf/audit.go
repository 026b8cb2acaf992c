package tlsconf

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"

	"namesrv/internal/settings"
	"namesrv/internal/util/input"
	"namesrv/internal/util/properties"
	"namesrv/remoting/handshake"
	"namesrv/server/config"
)

// take stores the lines of the TLS file, and notes those that cannot be honoured.
func (s *tlsSettings) take(path string, lines []properties.Line) {
	s.file = make(map[string]string)
	for _, line := range lines {
		at := fmt.Sprintf("%s, line %d", path, line.Number)
		_, known := settings.Lookup(line.Key)
		s.note(at, line.Key, settings.StrayBackslash(line))
		switch key := line.Key; {
		case !known:
			s.note(at, key, settings.UnknownKey(line))
		case line.Value == "": // it does not hide the value of -D
		case key == settings.TLSServerMode && strings.EqualFold(line.Value, "enforcing") && s.text(key) == "":
			s.file[key] = line.Value // the Apache name server ignores it here, and lets plain text in
		case key == settings.TLSServerMode, key == settings.TLSEnable, key == settings.TLSConfigFile, !strings.HasPrefix(key, "tls."):
			if strings.EqualFold(line.Value, s.text(key)) {
				continue
			}
			s.warnings = append(s.warnings, fmt.Sprintf(
				"%s: %s has no effect in this file (the Apache NameServer ignores it too): set it with -D "+
					"or in the -c file",
				at, key))
		default:
			s.file[key] = line.Value
		}
	}
}

// note records the problem, if any, of the line with the given position and key.
func (s *tlsSettings) note(at, key string, problem settings.Problem) {
	switch {
	case problem.Severity == settings.Fatal:
		err := fmt.Errorf("%s: %s", at, problem.Text)
		s.errors = append(s.errors, err)
		if meant, _ := settings.Meant(key); !strings.HasPrefix(meant, "tls.server.") {
			s.clientErrors = append(s.clientErrors, err)
		}
	case problem.Text != "":
		s.warnings = append(s.warnings, at+": "+problem.Text)
	}
}

// auditServer returns an error if the client port would be less protected than the operator has asked for.
func (s tlsSettings) auditServer() error {
	errs, warnings := slices.Clone(s.errors), slices.Clone(s.warnings)
	errs = append(errs, s.checkWord(settings.TLSTestMode, "true or false", "true"),
		s.checkWord(settings.TLSServerVerify, "true or false", wordsForOn...),
		s.checkWord(settings.TLSServerClientAuth, "one of none, optional, require", "none", "optional", "require"))
	mode := s.text(settings.TLSServerMode)
	if _, known := handshake.ParseMode(strings.ToLower(mode)); !known && mode != "" {
		errs = append(errs, fmt.Errorf("%s=%s: use one of disabled, permissive, enforcing", settings.TLSServerMode, mode))
	}
	need, verify := strings.ToLower(s.text(settings.TLSServerClientAuth)), s.isOn(settings.TLSServerVerify)
	hasCert, hasTrust := s.text(settings.TLSServerCert)+s.text(settings.TLSServerKey) != "", s.text(settings.TLSServerTrust) != ""
	queries := need == "optional" || need == "require"
	// report makes a warning of a conflict if the operator has set the setting that wins.
	report := func(winner, text string) {
		if s.text(winner) != "" {
			warnings = append(warnings, text)
		} else {
			errs = append(errs, errors.New(text))
		}
	}
	switch {
	case s.testMode() && need == "require":
		errs = append(errs, errors.New("tls.server.need.client.auth has no effect in test mode: "+
			"set tls.test.mode.enable=false"))
	case s.testMode() && (hasCert || hasTrust || verify || queries):
		report(settings.TLSTestMode, "test mode uses a self-signed certificate and does not verify clients: "+
			"set tls.test.mode.enable=false")
	case verify && !queries:
		report(settings.TLSServerClientAuth, "tls.server.authClient alone does not require client certificates: "+
			"set tls.server.need.client.auth=require")
	case !verify && hasTrust && queries:
		report(settings.TLSServerVerify, "clients are not checked against tls.server.trustCertPath: set tls.server.authClient=true")
	case !verify && (hasTrust || queries):
		warnings = append(warnings, "client certificates are not verified: "+
			"set tls.server.authClient=true and tls.server.need.client.auth=require")
	}
	s.warn(warnings...)
	return errors.Join(errs...)
}

// auditDisabled warns of settings for the client port while it has no TLS. unread is the error of the TLS file, if any.
func (s tlsSettings) auditDisabled(unread error) {
	s.warn(s.warnings...)
	if err := errors.Join(unread, errors.Join(s.errors...)); err != nil {
		s.warn(err.Error())
	}
	if names := s.requested(settings.TLSServerCert, settings.TLSServerKey, settings.TLSServerTrust, settings.TLSServerVerify, settings.TLSServerClientAuth); names != "" {
		s.warn("tls.server.mode is disabled, so the client port ignores " + names)
	}
}

// auditClient returns an error if TLS connections to brokers would be less protected than the operator has asked for.
func (s tlsSettings) auditClient() error {
	errs := append(slices.Clone(s.clientErrors), s.checkWord(settings.TLSClientVerify, "true or false", wordsForOn...))
	verify, names := s.isOn(settings.TLSClientVerify), s.requestedOfClient()
	switch {
	case s.testMode() && names != "":
		text := fmt.Sprintf("test mode ignores %s: set %s=false", names, settings.TLSTestMode)
		if verify || s.text(settings.TLSTestMode) == "" {
			errs = append(errs, errors.New(text))
		} else {
			s.warn(text)
		}
	case !verify && s.text(settings.TLSClientTrust) != "":
		s.warn("brokers are not checked against tls.client.trustCertPath: set tls.client.authServer=true")
	}
	return errors.Join(errs...)
}

// auditPlainClient is for connections to brokers without TLS. It returns an error if tls.enable may be meant as true.
func (s tlsSettings) auditPlainClient() error {
	if names := s.requestedOfClient(); names != "" && s.text(settings.TLSEnable) == "" {
		s.warn("connections to brokers use plain text and ignore " + names + ": set tls.enable=true")
	}
	return s.checkWord(settings.TLSEnable, "true or false")
}

// auditTrust warns of the certificates in a trust file that are not used. The gate reports a file that it cannot read.
func (s tlsSettings) auditTrust(name string, usage x509.ExtKeyUsage) {
	_, skipped, _ := handshake.ReadTrusted(s.text(name), usage)
	warnOfSkipped(s.cfg, skipped)
}

func warnOfSkipped(cfg *config.Config, skipped []error) {
	if len(skipped) > 0 {
		cfg.Logger.Warn("certificates in a trust file are left out", "count", len(skipped), "first", skipped[0])
	}
}

// checkWord returns an error unless a setting is empty, off, or one of the words.
func (s tlsSettings) checkWord(name, advice string, words ...string) error {
	if s.text(name) == "" || s.is(name, wordsForOff...) || s.is(name, words...) {
		return nil
	}
	return fmt.Errorf("%s=%s: use %s", name, s.text(name), advice)
}

// requested lists those of the settings that ask for something.
func (s tlsSettings) requested(names ...string) string {
	return strings.Join(slices.DeleteFunc(names, func(name string) bool { return s.is(name, "", "none") || s.is(name, wordsForOff...) }), ", ")
}

func (s tlsSettings) requestedOfClient() string {
	return s.requested(settings.TLSClientCert, settings.TLSClientKey, settings.TLSClientTrust, settings.TLSClientVerify)
}

func (s tlsSettings) warn(reasons ...string) {
	for _, reason := range reasons {
		s.cfg.Logger.Warn("a TLS setting has no effect", "reason", reason)
	}
}

// limits returns the versions and suites that tls.protocols and tls.ciphers allow.
func (s tlsSettings) limits() (handshake.Limits, error) {
	ciphers := strings.ReplaceAll(s.text(settings.TLSCiphers), ":", ",")
	limits, ignored, err := handshake.ParseLimits(input.List(s.text(settings.TLSProtocols)), input.List(ciphers))
	if err != nil {
		return limits, fmt.Errorf("%s and %s: %w", settings.TLSProtocols, settings.TLSCiphers, err)
	}
	if len(ignored) > 0 {
		s.cfg.Logger.Warn("a TLS setting has no effect", "reason", "unsupported TLS versions or cipher suites",
			"names", ignored)
	}
	if ciphers != "" && limits.Max == 0 {
		s.cfg.Logger.Warn("a TLS setting has no effect", "reason",
			"tls.ciphers does not apply to TLS 1.3: all three of its cipher suites are enabled")
	}
	return limits, nil
}
