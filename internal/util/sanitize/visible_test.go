package sanitize

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

// hostileNames contains malicious names of brokers, and the form in which a text log must show them.
var hostileNames = map[string]string{
	"plain":                    `name=plain `,
	"two words":                `name="two words" `,
	"漢字":                       `name="漢字" `,
	"a\n2026 [INFO]  forged":   `name="a\n2026 [INFO]  forged" `,
	"a\r\n":                    `name="a\r\n" `,
	"\x1b[31mred":              `name="\x1b[31mred" `,
	"\u009b31mred":             `name="\u009b31mred" `,
	"\u202egnp.exe":            `name="\u202egnp.exe" `,
	"\x9b":                     `name="\x9b" `,
	`x\" result=done index=9`:  `name="x\\\" result=done index=9" `,
	"x\" result=done index=9":  `name="x\" result=done index=9" `,
	"line\u2028separator\x00":  `name="line\u2028separator\x00" `,
	"a name\nwith \\ and\ttab": `name="a name\nwith \\ and\ttab" `,
}

// TestEveryEntryIsOneLine promises that a name cannot add a line or a field to the log, and that no control character
// reaches a terminal. It tests names in all parts of a log entry and in both log formats.
func TestEveryEntryIsOneLine(t *testing.T) {
	for name, want := range hostileNames {
		for what, log := range map[string]func(hclog.Logger){
			"a value":                func(l hclog.Logger) { l.Info("m", "name", name, "last", 1) },
			"an error":               func(l hclog.Logger) { l.Named("sub").Info("m", "name", errors.New(name), "last", 1) },
			"a value of a sublogger": func(l hclog.Logger) { l.With("name", name).Named("sub").Info("m", "last", 1) },
			"a message":              func(l hclog.Logger) { l.Warn("m "+name, "last", 1) },
			"a list":                 func(l hclog.Logger) { l.Info("m", "names", []string{name}, "last", 1) },
			"formatted":              func(l hclog.Logger) { l.Info("m", "name", hclog.Fmt("%s", name), "last", 1) },
			"a missing key":          func(l hclog.Logger) { l.Info("m", "last", 1, name) },
			"package log":            func(l hclog.Logger) { l.StandardLogger(nil).Print("m last=1 ", name) },
		} {
			for _, format := range []bool{false, true} {
				var out strings.Builder
				log(NewLogger(hclog.LoggerOptions{Output: &out, Level: hclog.Info, JSONFormat: format}))
				line, ended := strings.CutSuffix(out.String(), "\n")
				if !ended || !prints(line) || !strings.Contains(line, "last") {
					t.Errorf("%s %q is logged as %q", what, name, out.String())
				}
				if what == "a value" && !format && !strings.Contains(line, want+"last=1") {
					t.Errorf("%q is logged as %s, want %s", name, line, want)
				}
				if what == "a value" && format {
					var entry map[string]any
					if err := json.Unmarshal([]byte(line), &entry); err != nil || entry["name"] != strings.ToValidUTF8(name, "\ufffd") {
						t.Errorf("%q is logged as %s, %v", name, line, err)
					}
				}
			}
		}
	}
}

// TestLongValuesAreCut promises that a request cannot fill the disk with one long log line.
func TestLongValuesAreCut(t *testing.T) {
	long := strings.Repeat("ä", 1<<20)
	many := strings.Split(strings.Repeat("name,", 1<<20), ",")
	for _, format := range []bool{false, true} {
		var out strings.Builder
		NewLogger(hclog.LoggerOptions{Output: &out, JSONFormat: format}).Info("m "+long, "value", long, "error", errors.New(long), "list", many)
		if out.Len() > 6*maxValue || !strings.Contains(out.String(), "… (2097152 bytes)") || !strings.Contains(out.String(), "… (1048577 in all)") {
			t.Errorf("%d bytes are logged: %.100q", out.Len(), out.String())
		}
	}
}

func TestLevels(t *testing.T) {
	var out strings.Builder
	log := NewLogger(hclog.LoggerOptions{Output: &out, Level: hclog.Warn}).Named("sub")
	log.Info("not written")
	log.Warn("written")
	if !log.IsWarn() || log.IsInfo() || strings.Contains(out.String(), "not") || !strings.Contains(out.String(), "sub: written") {
		t.Errorf("warn %v, info %v, logged %q", log.IsWarn(), log.IsInfo(), out.String())
	}
}

func TestText(t *testing.T) {
	if got := Text("broker-a\u034f"); got != `broker-a\u034f` {
		t.Errorf("an invisible character became %s", got)
	}
	if got := Text("a\n\x1b[1m\xff ä\\"); got != `a\n\x1b[1m\xff ä\` {
		t.Errorf("got %s", got)
	}
}

func TestDisabledCallsDoNotWaitForAnotherLine(t *testing.T) {
	r, w := io.Pipe()
	defer r.Close()
	log := NewLogger(hclog.LoggerOptions{Output: w, Level: hclog.Info}).Named("sub").With("key", 1)
	go log.Info("this line blocks after its first byte")
	if _, err := r.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	watchdog := time.AfterFunc(10*time.Second, func() { r.Close() })
	log.Debug("disabled")
	log.Trace("disabled")
	if !watchdog.Stop() {
		t.Error("a disabled call has waited for the output")
	}
}
