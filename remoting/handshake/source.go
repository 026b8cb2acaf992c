package handshake

import (
	"crypto/tls"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"namesrv/internal/tlsutil/certwatch"
	"namesrv/internal/tlsutil/pemfile"
	"namesrv/internal/util/files"
	"namesrv/internal/util/reload"
)

// lookEvery is the minimum time between two checks whether the certificate files have changed.
const lookEvery = time.Second

// tlsSource builds a TLS configuration from certificate files, and builds it again when the files change.
type tlsSource struct {
	files []string // paths of the files; if empty, the configuration never changes
	build func() (*tls.Config, error)
	log   hclog.Logger

	checks   []func(*tls.Config) error                 // see Files.Checks
	describe func(*tls.Config) []certwatch.Certificate // may be nil
	loaded   atomic.Pointer[[]certwatch.Certificate]   // the certificates of current
	failure  atomic.Value                              // string: why the files were rejected, or ""

	current atomic.Pointer[tls.Config] // current TLS configuration; nil until the files are usable

	reading reload.Runner
	pending *tls.Config // built from seen, but has failed a check; only look uses it
	seen    string      // content of the files when the configuration was last built from them; after load, only look uses it

	mu     sync.Mutex // this mutex guards looked; it is held while a goroutine waits for a check of the files
	looked time.Time
}

// config returns the current TLS configuration, or nil if there is none. It does not wait while another goroutine
// checks the files.
func (s *tlsSource) config() *tls.Config {
	if s.mu.TryLock() {
		defer s.mu.Unlock()
		if time.Since(s.looked) >= lookEvery {
			s.looked = time.Now()
			s.reading.Do(s.look)
		}
	}
	return s.current.Load()
}

func (s *tlsSource) look() {
	if s.content() == s.seen {
		if s.pending != nil && s.adopt(s.pending) == nil {
			s.log.Info("the TLS files have become valid: new connections use them", "files", s.files)
		}
		return
	}
	if err := s.rebuild(); err != nil {
		s.log.Warn("the changed TLS files cannot be used: the previous ones remain in use", "error", err)
		return
	}
	s.log.Info("the TLS files have changed: new connections use them", "files", s.files)
}

// load builds the first TLS configuration.
func (s *tlsSource) load() error {
	s.looked = time.Now()
	return s.rebuild()
}

// rebuild builds the TLS configuration. After an error, the old configuration stays in use.
func (s *tlsSource) rebuild() error {
	s.seen = s.content() // remember the content before build reads the files, so that the next check notices a change in between
	cfg, err := s.build()
	if err != nil {
		s.pending = nil
		s.failure.Store(err.Error())
		return err
	}
	return s.adopt(cfg)
}

// adopt makes cfg the current configuration, unless it fails a check that the current one passes.
func (s *tlsSource) adopt(cfg *tls.Config) error {
	old := s.current.Load()
	for _, check := range s.checks {
		if err := check(cfg); err != nil && old != nil && check(old) == nil {
			s.pending = cfg // it may not be valid yet
			s.failure.Store(err.Error())
			return err
		}
	}
	if s.describe != nil {
		loaded := s.describe(cfg)
		s.loaded.Store(&loaded)
	}
	s.pending = nil
	s.failure.Store("")
	s.current.Store(cfg)
	return nil
}

// content returns the text of all certificate and key files. If a file cannot be read, the error takes the place of its
// text. The caller compares the result with an earlier one to find out whether a file has changed.
func (s *tlsSource) content() string {
	var all strings.Builder
	for _, file := range s.files {
		text, err := files.Read(file, pemfile.MaxSize)
		fmt.Fprintf(&all, "%s %v\n", text, err)
	}
	return all.String()
}
