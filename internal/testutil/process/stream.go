package process

import (
	"bytes"
	"io"
	"os"
	"strings"
	"sync"
)

// maxKept limits how many bytes of standard output or standard error stay in memory. The log file contains everything.
const maxKept = 4 << 20

// stream receives the standard output or the standard error of a child process. It writes the text to the log file,
// keeps it in memory, and notifies functions that wait for a line.
type stream struct {
	log io.Writer // log file, shared by standard output and standard error; nil means none

	mu       sync.Mutex // this mutex guards the fields below
	kept     bytes.Buffer
	partial  []byte // last line of output, as long as it has no line break yet
	ended    bool   // the child process writes nothing more, so the last line is complete even without a line break
	watchers map[*watcher]struct{}
}

// watcher waits for the first line of output that contains the given text.
type watcher struct {
	text  string
	found chan string // receives the line; buffered, so that sending never blocks
}

func newStream(log *os.File) *stream {
	s := &stream{watchers: map[*watcher]struct{}{}}
	if log != nil {
		s.log = log
	}
	return s
}

// Write implements io.Writer. It returns no error if the log file cannot be written, because package os/exec would then
// stop reading the output of the child process.
func (s *stream) Write(b []byte) (int, error) {
	if s.log != nil {
		_, _ = s.log.Write(b)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.kept.Len() < maxKept {
		s.kept.Write(b)
	}
	s.partial = append(s.partial, b...)
	for {
		i := bytes.IndexByte(s.partial, '\n')
		if i < 0 {
			return len(b), nil
		}
		s.lineLocked(string(s.partial[:i]))
		s.partial = s.partial[i+1:]
	}
}

// close must be called when the output of the child process has ended. If the last line has no line break, close
// handles it like a complete line.
func (s *stream) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
	if len(s.partial) > 0 {
		s.lineLocked(string(s.partial))
		s.partial = nil
	}
}

func (s *stream) lineLocked(line string) {
	for w := range s.watchers {
		if strings.Contains(line, w.text) {
			w.found <- line
			delete(s.watchers, w)
		}
	}
}

func (s *stream) text() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.kept.String()
}

func (s *stream) find(text string) (string, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.findLocked(text)
}

func (s *stream) findLocked(text string) (string, bool) {
	for line := range strings.Lines(s.kept.String()) {
		if strings.Contains(line, text) && (s.ended || strings.HasSuffix(line, "\n")) {
			return strings.TrimRight(line, "\r\n"), true
		}
	}
	return "", false
}

// watchFor returns a channel that receives the first line of output that contains the given text, even if it was
// printed earlier. The returned function stops the search.
func (s *stream) watchFor(text string) (<-chan string, func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := &watcher{text: text, found: make(chan string, 1)}
	if line, ok := s.findLocked(text); ok {
		w.found <- line
		return w.found, func() {}
	}
	s.watchers[w] = struct{}{}
	return w.found, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.watchers, w)
	}
}
