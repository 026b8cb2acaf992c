package settings

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode"

	"github.com/xrash/smetrics"

	"namesrv/internal/util/properties"
)

// ofBrokers contains settings of brokers and proxies that look like a mistyped one of the name server. Some people give both
// programs one file.
var ofBrokers = []string{"haListenPort", "tlsTestModeEnable"}

// UnknownKey describes a line of a property file whose key is no setting. The text does not name the line, and never
// contains the value, which may be a password.
func UnknownKey(line properties.Line) Problem {
	name := line.Key
	if word, _, assigns := strings.Cut(line.Value, "="); !line.Assigns && assigns { // as in "export changesFrom=…"
		name += " " + strings.TrimSpace(word)
	} else if at := strings.IndexAny(name, "＝："); at > 0 {
		name = name[:at] + string([]rune(name[at:])[0])
	}
	meant, severity := Meant(name)
	switch {
	case severity == Notice && !line.Assigns:
		return Problem{Notice, "this is not a setting and is ignored"}
	case severity == Notice:
		meant = Closest(name, slices.Sorted(maps.Keys(byName)))
	}
	advice := "it is ignored"
	if meant != "" {
		advice = fmt.Sprintf("did you mean %q?", meant)
	}
	return Problem{severity, fmt.Sprintf("unknown setting %.80q: %s", name, advice)}
}

// Meant returns the setting of which an unknown name is probably a mistyped form. That is Fatal if the setting guards the
// server, and otherwise a FailsCheck. If there is no such setting, the severity is Notice.
func Meant(name string) (string, Severity) {
	given := plain(name)
	if slices.Contains(ofBrokers, name) {
		return "", Notice
	}
	nearest, fewest := Key{}, math.MaxInt
	for _, k := range table {
		if n := typos(given, k.Name); n < fewest {
			nearest, fewest = k, n
		}
	}
	if !IsTypoOf(name, nearest.Name) {
		at := slices.IndexFunc(table, func(k Key) bool { return k.Guards && isVariantOf(given, plain(k.Name)) })
		switch {
		case at < 0 && strings.HasPrefix(strings.ToLower(name), "tls."):
			return nearest.Name, Fatal
		case at < 0:
			return "", Notice
		}
		nearest = table[at]
	}
	return nearest.Name, nearest.severity()
}

// IsTypoOf reports whether a name differs from a known one only by case, punctuation, and one letter, or two
// in a long name. That is stricter than [Closest], because the settings of other programs must not count.
func IsTypoOf(name, known string) bool {
	return typos(plain(name), known) <= 1+min(1, len(plain(known))/10)
}

// isVariantOf reports whether a plain name is a known one with other words around it, or resembles a long one. The names
// of other programs resemble short ones, and many end in tlsEnable.
func isVariantOf(given, known string) bool {
	stem := func(name string) string { return strings.TrimSuffix(strings.TrimSuffix(name, "file"), "path") }
	return strings.HasPrefix(given, known) || known != plain(TLSEnable) && strings.HasSuffix(stem(given), stem(known)) ||
		len(known) > 10 && Closest(given, []string{known}) != ""
}

// typos counts the wrong letters in a plain name. Two swapped letters count once.
func typos(given, known string) int {
	known = plain(known)
	if len(given) > 2*len(known) {
		return len(given) // a file can have very long lines
	}
	edits := smetrics.WagnerFischer(given, known, 1, 1, 1)
	if edits == 2 && slices.Equal(slices.Sorted(slices.Values([]byte(given))), slices.Sorted(slices.Values([]byte(known)))) {
		return 1
	}
	return edits
}

// plain returns the letters and digits of a name in lower case.
func plain(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}
