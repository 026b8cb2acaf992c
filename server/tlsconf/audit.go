package tlsconf

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"namesrv/internal/input"
	"namesrv/internal/properties"
	"namesrv/internal/settings"
	"namesrv/remoting/gate"
)

// take stores the lines of the TLS file, and notes those that cannot be honoured.
func (s *tlsSettings) take(path string, lines []properties.Line) {
	s.file = make(map[string]string)
	for _, line := range lines {
		at := fmt.Sprintf("%s, line %d", path, line.Number)
		_, known := settings.Lookup(line.Key)
		switch key := line.Key; {
		case !known:
			if problem := settings.UnknownKey(line); problem.Severity == settings.Fatal {
				s.mistakes = append(s.mistakes, fmt.Errorf("%s: %s", at, problem.Text))
			} else {
				s.warnings = append(s.warnings, at+": "+problem.Text)
			}
		case line.Value == "": // it does not hide the value of -D
		case key == settings.TLSServerMode, key == settings.TLSEnable, key == settings.TLSConfigFile, !strings.HasPrefix(key, "tls."):
			if strings.EqualFold(line.Value, s.text(key)) {
				continue
			}
			text := fmt.Sprintf("%s: %s has no effect in this file, as in the Apache name server: set it with -D or in the file of -c", at, key)
			if key == settings.TLSServerMode && strings.EqualFold(line.Value, "enforcing") {
				s.mistakes = append(s.mistakes, errors.New(text))
			} else {
				s.warnings = append(s.warnings, text)
			}
		default:
			s.file[key] = line.Value
		}
	}
}

// auditServer returns an error if the client port would be less protected than the operator has asked for.
func (s tlsSettings) auditServer() error {
	errs, warnings := slices.Clone(s.mistakes), slices.Clone(s.warnings)
	oneOf := func(name string, values ...string) {
		if value := s.text(name); value != "" && !slices.Contains(values, strings.ToLower(value)) {
			errs = append(errs, fmt.Errorf("%s=%s: use one of %s", name, value, strings.Join(values, ", ")))
		}
	}
	oneOf(settings.TLSTestMode, "true", "false")
	oneOf(settings.TLSServerVerify, "true", "false")
	oneOf(settings.TLSServerClientAuth, "none", "optional", "require")
	mode := s.text(settings.TLSServerMode)
	if _, known := gate.ParseMode(mode); !known && mode != "" {
		errs = append(errs, fmt.Errorf("%s=%s: use one of disabled, permissive, enforcing", settings.TLSServerMode, mode))
	}
	need, verify := strings.ToLower(s.text(settings.TLSServerClientAuth)), s.isTrue(settings.TLSServerVerify, false)
	hasCert, hasTrust := s.text(settings.TLSServerCert)+s.text(settings.TLSServerKey) != "", s.text(settings.TLSServerTrust) != ""
	asks := need == "optional" || need == "require"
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
		errs = append(errs, errors.New("tls.server.need.client.auth has no effect in the test mode: set tls.test.mode.enable=false"))
	case s.testMode() && (hasCert || hasTrust || verify || asks):
		report(settings.TLSTestMode, "the test mode uses a self-signed certificate and checks no client: set tls.test.mode.enable=false")
	case verify && !asks:
		report(settings.TLSServerClientAuth, "clients need no certificate despite tls.server.authClient: set tls.server.need.client.auth=require")
	case !verify && hasTrust && asks:
		report(settings.TLSServerVerify, "clients are not checked against tls.server.trustCertPath: set tls.server.authClient=true")
	case !verify && (hasTrust || asks):
		warnings = append(warnings, "clients are not checked: that needs tls.server.authClient=true and tls.server.need.client.auth=require")
	}
	for _, text := range warnings {
		s.cfg.Logger.Warn("a TLS setting has no effect", "reason", text)
	}
	return errors.Join(errs...)
}

// auditClient returns an error if the operator has asked to check brokers, and they would not be checked.
func (s tlsSettings) auditClient() error {
	switch value := strings.ToLower(s.text(settings.TLSClientVerify)); {
	case value != "" && value != "true" && value != "false":
		return fmt.Errorf("%s=%s: use true or false", settings.TLSClientVerify, value)
	case value == "true" && s.testMode():
		return fmt.Errorf("%s has no effect in the test mode: set %s=false", settings.TLSClientVerify, settings.TLSTestMode)
	}
	return nil
}

// limits returns the versions and suites that tls.protocols and tls.ciphers allow.
func (s tlsSettings) limits() (gate.Limits, error) {
	ciphers := strings.ReplaceAll(s.text(settings.TLSCiphers), ":", ",")
	limits, ignored, err := gate.ParseLimits(input.List(s.text(settings.TLSProtocols)), input.List(ciphers))
	if err != nil {
		return limits, fmt.Errorf("%s and %s: %w", settings.TLSProtocols, settings.TLSCiphers, err)
	}
	if len(ignored) > 0 {
		s.cfg.Logger.Warn("a TLS setting has no effect", "reason", "versions or suites are not supported", "names", ignored)
	}
	if ciphers != "" && limits.Max == 0 {
		s.cfg.Logger.Warn("a TLS setting has no effect", "reason", "tls.ciphers cannot choose among the suites of TLS 1.3: all three are allowed")
	}
	return limits, nil
}
