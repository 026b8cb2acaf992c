package tlsconf

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/settings"
	"namesrv/server/config"
)

// newConfig returns a configuration with the given settings of the Apache name server.
func newConfig(t *testing.T, stock map[string]string) *config.Config {
	t.Helper()
	loaded, _ := settings.Load(settings.Source{Home: t.TempDir()})
	loaded, err := loaded.With(stock)
	if err != nil {
		t.Fatal(err)
	}
	return &config.Config{Settings: loaded, Logger: hclog.NewNullLogger()}
}

// logInto redirects the log of a server to the returned buffer.
func logInto(cfg *config.Config) *bytes.Buffer {
	var log bytes.Buffer
	cfg.Logger = hclog.New(&hclog.LoggerOptions{Output: &log})
	return &log
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return filepath.ToSlash(path) // a backslash is an escape in a properties file
}
