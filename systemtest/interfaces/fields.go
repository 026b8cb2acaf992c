package main

import (
	"encoding/json"
	"regexp"
	"strings"
)

// jsonPage lists the JSON fields of all commands. A test in cmd/namesrv compares it with the real output. The page
// therefore covers the commands and states that a single server cannot show.
const jsonPage = "docs/commands/json.md"

// fieldRow matches a row of one field, or of several with the same meaning.
var fieldRow = regexp.MustCompile("^\\| `([a-z_.]+(?:`, `[a-z_.]+)*)` \\|")

func (s items) addDocumentedFields(page string) {
	var commands []string // commands with the same fields share a heading
	for _, line := range strings.Split(page, "\n") {
		if heading, ok := strings.CutPrefix(line, "## "); ok {
			commands = strings.Split(heading, ", ")
		} else if m := fieldRow.FindStringSubmatch(line); m != nil {
			for _, command := range commands {
				for field := range strings.SplitSeq(m[1], "`, `") {
					s.add("field namesrv", command+":", field)
				}
			}
		}
	}
}

// addFields adds the fields of a JSON text. It adds nothing for other text.
func (s items) addFields(source string, text []byte) {
	var value any
	if json.Unmarshal(text, &value) == nil {
		s.addValue("field "+source+": ", value)
	}
}

func (s items) addValue(prefix string, value any) {
	switch v := value.(type) {
	case []any:
		for _, element := range v {
			s.addValue(prefix, element)
		}
	case map[string]any:
		for name, inner := range v {
			s.add(prefix + name)
			s.addValue(prefix+name+".", inner)
		}
	}
}
