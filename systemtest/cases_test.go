package systemtest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	faultRow   = regexp.MustCompile(`^\| ([0-9]{2}) \|`)
	faultLink  = regexp.MustCompile(`\(https://github\.com/[a-z-]+/[a-z-]+/(issues|pull)/[0-9]+\)`)
	namedTest  = regexp.MustCompile("`([a-z/]+)\\.(Test\\w+)`")
	namedCase  = regexp.MustCompile("`conformance/(\\w+)`")
	namedThing = regexp.MustCompile("`[^`]*(\\.Test|conformance/)[^`]*`")
)

// TestCasesPage promises that every row of the table in CASES.md links to a public bug report and names a test,
// and that all tests that the page names exist.
func TestCasesPage(t *testing.T) {
	text, err := os.ReadFile("CASES.md")
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]bool{}
	for line := range strings.Lines(string(text)) {
		checkNames(t, line)
		row := faultRow.FindStringSubmatch(line)
		if row == nil {
			continue
		}
		if rows[row[1]] {
			t.Errorf("there are two rows %s", row[1])
		}
		rows[row[1]] = true
		if !faultLink.MatchString(line) || !namedThing.MatchString(line) || strings.Count(line, "|") != 6 {
			t.Errorf("row %s has no public source, no test, or not all columns", row[1])
		}
	}
	if len(rows) == 0 {
		t.Error("the table has no rows")
	}
}

// checkNames checks that the tests in a line of CASES.md exist. These are Go tests and scenarios of the package
// conformance.
func checkNames(t *testing.T, line string) {
	t.Helper()
	tests, cases := namedTest.FindAllStringSubmatch(line, -1), namedCase.FindAllStringSubmatch(line, -1)
	if all := namedThing.FindAllString(line, -1); len(all) != len(tests)+len(cases) {
		t.Errorf("a test name has the wrong format: %q", all)
	}
	for _, m := range tests {
		checkSource(t, filepath.Join("..", m[1], "*_test.go"), "\nfunc "+m[2]+"(t *testing.T)")
	}
	for _, m := range cases {
		checkSource(t, "conformance/*_cases_test.go", `{"`+m[1]+`", `)
	}
}

// checkSource checks that at least one of the source files contains the text. The files are given as a pattern such as
// "conformance/*_test.go".
func checkSource(t *testing.T, files, text string) {
	t.Helper()
	paths, err := filepath.Glob(files)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(source), text) {
			return
		}
	}
	t.Errorf("%q is not in %s", text, files)
}
