package reply

import (
	"fmt"
	"strconv"
	"strings"

	"namesrv/fsm/history"
	"namesrv/remoting/protocol"
)

// MaxName is the maximum length of a broker's name or address, in bytes. Routes, and messages between peers, can
// contain the names of many brokers, and would otherwise become too large.
const MaxName = 1024

// MaxEcho is the maximum number of bytes that a response or a log line repeats from a name in a request. Such a name can
// have megabytes.
const MaxEcho = 256

// CheckNames returns an error if one of the given header fields is longer than MaxName. Special characters count as
// several bytes, because they need more space in answers.
func CheckNames(req *protocol.Command, names ...string) error {
	for _, name := range names {
		n := len(req.ExtFields[name])
		if n <= MaxName { // quoting a longer name could take tens of megabytes
			n = len(strconv.Quote(req.ExtFields[name])) - len(`""`)
		}
		if n > MaxName {
			return fmt.Errorf("%s has %d bytes and may have %d", name, n, MaxName)
		}
	}
	return nil
}

// Shortened cuts the long texts among the fields of a log line, and returns these fields.
func Shortened(fields []any) []any {
	for i, f := range fields {
		if text, ok := f.(string); ok && len(text) > MaxEcho {
			fields[i] = history.Cut(text, MaxEcho)
		}
	}
	return fields
}

// SubjectOf returns a text that is equal for equal log lines. The fields are names and values in turn.
func SubjectOf(what string, fields []any) string {
	subject := append(make([]byte, 0, 256), what...)
	for i := 1; i < len(fields); i += 2 {
		subject = fmt.Append(append(subject, 0), fields[i])
	}
	return string(subject)
}

// TextOf returns a header field for use in an error text. A missing field gives "null", as on the Apache name server.
func TextOf(req *protocol.Command, name string) string {
	if v, ok := req.Field(name); ok {
		return v
	}
	return "null"
}

// IsTrue parses a boolean as Java's Boolean.parseBoolean does.
func IsTrue(v string) bool { return strings.EqualFold(v, "true") }
