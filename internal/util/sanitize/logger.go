package sanitize

import (
	"fmt"
	"io"
	"strings"

	"github.com/hashicorp/go-hclog"
)

// maxValue is the maximum size of one value in a log line, in bytes. Otherwise, a request with a name of 16 MiB would
// cause a log line of that size.
const maxValue = 4096

// NewLogger returns a logger that writes each log entry as one line of printable characters. It cuts values that are
// longer than 4 KiB. SetLevel changes the level of all loggers that are derived from it, too.
//
// The logger of the library hclog alone is not enough: it writes a value with a line break on several lines, and does
// not escape messages. It does not escape backslashes either. Therefore a malicious value could end its own quotes
// and add fields to the line.
func NewLogger(opts hclog.LoggerOptions) hclog.Logger {
	written := opts
	written.Level = hclog.Trace // the sink decides
	if opts.JSONFormat {
		written.Output = JSON(opts.Output)
	}
	// This logger writes nothing itself. It only passes all log entries to the sink.
	opts.Output = io.Discard
	opts.Exclude = func(hclog.Level, string, ...any) bool { return true }
	root := hclog.NewInterceptLogger(&opts)
	root.RegisterSink(&sink{to: hclog.NewSinkAdapter(&written), level: root.GetLevel, json: opts.JSONFormat})
	return filter{root}
}

// filter ends disabled debug and trace calls early. The logger behind it takes one lock for all calls, of any level.
type filter struct{ hclog.Logger }

func (f filter) Log(level hclog.Level, msg string, args ...any) {
	if level >= f.GetLevel() {
		f.Logger.Log(level, msg, args...)
	}
}

func (f filter) Trace(msg string, args ...any)       { f.Log(hclog.Trace, msg, args...) }
func (f filter) Debug(msg string, args ...any)       { f.Log(hclog.Debug, msg, args...) }
func (f filter) With(args ...any) hclog.Logger       { return filter{f.Logger.With(args...)} }
func (f filter) Named(name string) hclog.Logger      { return filter{f.Logger.Named(name)} }
func (f filter) ResetNamed(name string) hclog.Logger { return filter{f.Logger.ResetNamed(name)} }

// sink makes log entries printable and writes them. It implements hclog.SinkAdapter.
type sink struct {
	to    hclog.SinkAdapter
	level func() hclog.Level
	json  bool
}

// Accept writes one log entry. It modifies args, which is a copy made for this call.
func (s *sink) Accept(name string, level hclog.Level, msg string, args ...any) {
	if level < s.level() {
		return // this log level is disabled, so avoid the cost of formatting
	}
	for i, arg := range args {
		args[i] = s.value(arg)
	}
	if msg = cut(msg); !s.json {
		msg = Text(msg)
	}
	s.to.Accept(name, level, msg, args...)
}

// value returns a value of a log entry in a printable form. It also converts errors and Stringers to text for logs in
// JSON format, because the JSON encoder would skip their unexported fields.
func (s *sink) value(arg any) any {
	switch arg := arg.(type) {
	case string:
		return s.text(arg)
	case []string:
		return cutList(arg) // hclog quotes each element of a list
	case hclog.Format:
		return s.text(fmt.Sprintf(arg[0].(string), arg[1:]...))
	case error, fmt.Stringer:
		return s.text(fmt.Sprint(arg))
	}
	if s.json {
		return arg // a number or a boolean needs no change in JSON
	}
	return s.text(fmt.Sprint(arg))
}

func (s *sink) text(value string) any {
	value = cut(value)
	if s.json || prints(value) && !strings.Contains(value, `\`) {
		return value
	}
	return hclog.Quote(value)
}

// cut shortens a long text for the log and appends the original size.
func cut(text string) string {
	if len(text) <= maxValue {
		return text
	}
	return fmt.Sprintf("%s… (%d bytes)", Prefix(text, maxValue), len(text))
}

// cutList shortens a list for the log if the total size of its elements is too large.
func cutList(list []string) []string {
	size := 0
	for i, text := range list {
		if size += len(text) + 1; size > maxValue {
			return append(list[:i:i], cut(text), fmt.Sprintf("… (%d in all)", len(list)))
		}
	}
	return list
}
