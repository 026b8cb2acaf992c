package access

import (
	"testing"

	"namesrv/admin/api"
)

func TestFileWithoutRulesMustNotRemoveRules(t *testing.T) {
	for stored, obstacles := range map[string]int{
		"": 0, "mode: enforce": 0, example: 1, "mode: report\nallow: [{role: read}]": 1, "field of a newer release: 1": 1,
	} {
		for _, file := range []string{"mode: enforce", "mode: report", "{}"} {
			if v := Review(mustParse(t, file), api.AccessOverview{Policy: stored}); len(v.Obstacles) != obstacles {
				t.Errorf("%q in place of %q: %+v", file, stored, v)
			}
		}
	}
}
