package views

import (
	"iter"
	"strings"
)

// Declarations are the addresses that a broker has given itself, in the form VIEW=HOST:PORT;VIEW=HOST:PORT. They are
// stored as the broker has sent them, so that doctor can show a mistyped one.
type Declarations string

// SplitZone divides the value of ROCKETMQ_ZONE, such as "z1;outside=mq.example.com:30911", into the zone and the
// declarations. The variable is the only free text that an unchanged broker sends with its registration. Without a
// zone, the first semicolon may be missing.
func SplitZone(text string) (zone string, declared Declarations) {
	zone, rest, _ := strings.Cut(text, ";")
	if _, addr, found := strings.Cut(zone, "="); found && CheckAddress(addr) == nil {
		return "", Declarations(text)
	}
	if !strings.Contains(rest, "=") {
		return text, ""
	}
	return zone, Declarations(rest)
}

// All returns each view with its declared address, which may be invalid.
func (d Declarations) All() iter.Seq2[string, string] {
	return func(yield func(view, addr string) bool) {
		for part := range strings.SplitSeq(string(d), ";") {
			view, addr, found := strings.Cut(part, "=")
			if view = strings.TrimSpace(view); found && view != "" && view != Default && !yield(view, strings.TrimSpace(addr)) {
				return
			}
		}
	}
}

// In returns the declared address for a view, or "".
func (d Declarations) In(view string) string {
	for name, addr := range d.All() {
		if name == view {
			return addr
		}
	}
	return ""
}
