package repocheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// TestListsAreComplete checks that the pages list every finding, route and kind of error, and nothing else.
func TestListsAreComplete(t *testing.T) {
	const findings, api = "docs/reference/findings.md", "docs/reference/http-api.md"
	for _, list := range []struct{ what, page, inPage, source, inSource string }{
		{"findings", findings, "(?m)^\\| `([a-z-]+)` \\|",
			"internal/toolkit/diagnose/findings/finding.go internal/toolkit/diagnose/findings/names.go admin/api/findings.go",
			`(?:\{Name:|\t[A-Z]\w+ +=) "([^"]+)"`},
		{"routes", api, "(?m)^\\| `([A-Z]+ /[^`]*)` \\|",
			"internal/httpapi/handler.go internal/httpapi/toolkit.go", `\.Handle(?:Func)?\("([A-Z]+ /[^"]*)"`},
		{"errors", api, "(?m)^\\| `([a-z_]+)` \\| \\d+ \\|", "admin/api/errors.go", `Kind = "(\w+)"`},
	} {
		t.Run(list.what, func(t *testing.T) {
			listed := joinedGroups(list.inPage, textOf(t, list.page))
			var existing []string
			for source := range strings.FieldsSeq(list.source) {
				existing = append(existing, joinedGroups(list.inSource, textOf(t, source))...)
			}
			if len(existing) == 0 {
				t.Fatalf("found no %s in %s", list.what, list.source)
			}
			for _, name := range existing {
				if !slices.Contains(listed, name) {
					t.Errorf("%s has no row for %s, which is in %s", list.page, name, list.source)
				}
			}
			for _, name := range listed {
				if !slices.Contains(existing, name) {
					t.Errorf("%s lists %s, which is not in %s", list.page, name, list.source)
				}
			}
		})
	}
}

// joinedGroups returns one text for each match of a pattern: its groups, separated by spaces.
func joinedGroups(pattern, text string) (all []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, strings.Join(match[1:], " "))
	}
	return all
}
