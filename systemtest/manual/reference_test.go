//go:build system || long

package manual

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"namesrv/systemtest/harness"
)

// TestFindingsPage promises that the command in docs/reference/findings.md shows a problem with its fix, and exits with 1.
func TestFindingsPage(t *testing.T) {
	harness.Parallel(t)
	p := openPage(t, "reference/findings.md", "ns1")
	ns1 := p.hosts["ns1"]
	ns1.Serve(t, "namesrv server")
	p.register(t, broker("broker-a", "239.0.4.10:10911", "TopicA"))
	ns1.Run(t, "namesrv broker wipe-write broker-a")
	p.await(t, "namesrv doctor -o json", "broker-read-only")

	doctor := p.block(t, "doctor")
	p.markUsed(doctor)
	if code, out := ns1.Try(t, doctor.Text); code != 1 || !strings.Contains(out, "namesrv broker add-write broker-a") {
		t.Errorf("exit code %d: %s", code, out)
	}
}

// TestHTTPAPIPage promises that the commands in docs/reference/http-api.md work, first without a token and then with one.
func TestHTTPAPIPage(t *testing.T) {
	harness.Parallel(t)
	p := openPage(t, "reference/http-api.md", "ns1")
	p.hosts["ns1"].Serve(t, "namesrv server")
	p.run(t, "/v1/health", `"healthy":`, `"blue"`)
	harness.CheckWords(t, p.hosts["ns1"].Run(t, "namesrv kv get colours a/b"), "blue")
	p.run(t, "namesrv server")
	p.run(t, "Bearer", `"ns1"`)
	harness.CheckWords(t, p.hosts["ns1"].Run(t, "curl -s http://ns1:9874/v1/members"), `"unauthorized"`)
}

// TestListsAreComplete promises that the pages list every finding, alert, route and kind of error, and nothing else.
func TestListsAreComplete(t *testing.T) {
	for _, list := range []struct{ what, page, inPage, source, inSource string }{
		{"findings", "reference/findings.md", "(?m)^\\| `([a-z-]+)` \\|", "findings/finding.go", `\{Name: "([^"]+)"`},
		{"alerts", "reference/findings.md", "(?m)^\\| `(Namesrv\\w+)` \\| (\\w+) \\|", "deploy/prometheus/rules.yml", `(?s)- alert: (\w+).*?severity: (\w+)`},
		{"routes", "reference/http-api.md", "(?m)^\\| `([A-Z]+ /[^`]*)` \\|", "admin/handler.go", `\.Handle(?:Func)?\("([A-Z]+ /[^"]*)"`},
		{"errors", "reference/http-api.md", "(?m)^\\| `([a-z_]+)` \\| \\d+ \\|", "admin/api/errors.go", `Kind = "(\w+)"`},
	} {
		t.Run(list.what, func(t *testing.T) {
			source, err := os.ReadFile("../../" + list.source)
			if err != nil {
				t.Fatal(err)
			}
			listed, existing := matches(list.inPage, harness.PageText(t, list.page)), matches(list.inSource, string(source))
			if len(existing) == 0 {
				t.Fatalf("found no %s in %s", list.what, list.source)
			}
			for _, name := range existing {
				if !slices.Contains(listed, name) {
					t.Errorf("docs/%s lacks %s", list.page, name)
				}
			}
			for _, name := range listed {
				if !slices.Contains(existing, name) {
					t.Errorf("docs/%s lists %s, which is not in %s", list.page, name, list.source)
				}
			}
		})
	}
}

// matches returns one text for each match of a pattern: its groups, separated by spaces.
func matches(pattern, text string) (found []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, strings.Join(match[1:], " "))
	}
	return found
}
