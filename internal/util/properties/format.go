package properties

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf16"
)

// Format returns settings as sorted key=value lines, which Parse can read. It writes characters
// outside ASCII as \uXXXX.
func Format(settings map[string]string) []byte {
	var text []byte
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		value := escape(settings[key])
		if strings.HasPrefix(value, " ") { // escape the first space, because Parse skips spaces in front of a value
			value = `\` + value
		}
		text = fmt.Appendf(text, "%s=%s\n", strings.ReplaceAll(escape(key), " ", `\ `), value) // escape spaces, because the first one would end the key
	}
	return text
}

var escapeSigns = strings.NewReplacer(`\`, `\\`, "\t", `\t`, "\n", `\n`, "\r", `\r`, "\f", `\f`, "=", `\=`, ":", `\:`, "#", `\#`, "!", `\!`)

// escape replaces special characters, and all characters outside ASCII, by escape sequences. Spaces stay as they are.
func escape(text string) string {
	var out strings.Builder
	for _, unit := range utf16.Encode([]rune(escapeSigns.Replace(text))) {
		if unit < ' ' || unit > '~' {
			fmt.Fprintf(&out, `\u%04X`, unit)
			continue
		}
		out.WriteByte(byte(unit))
	}
	return out.String()
}
