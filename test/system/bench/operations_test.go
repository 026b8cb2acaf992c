package main

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// findAll returns the first group of each match in the files that a pattern selects.
func findAll(t *testing.T, files, expression string) (found []string) {
	t.Helper()
	paths, _ := filepath.Glob(filepath.Join("..", "..", "..", files))
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(expression).FindAllStringSubmatch(string(text), -1) {
			found = append(found, match[1])
		}
	}
	if len(found) == 0 {
		t.Fatalf("%s has no match for %s", files, expression)
	}
	return found
}

func isMeasured(matches func(name string) bool) bool {
	return slices.ContainsFunc(operations, func(op operation) bool { return matches(op.name) })
}

// TestEveryCommandIsMeasured takes the commands from their reference, which is generated from the CLI.
func TestEveryCommandIsMeasured(t *testing.T) {
	commands := findAll(t, "docs/commands/*.md", `(?m)^#+ namesrv ([a-z -]+)`)
	var excused []string
	for _, l := range leftOut {
		excused = append(excused, l.commands...)
	}
	for _, c := range commands {
		isGroup := slices.ContainsFunc(commands, func(sub string) bool { return strings.HasPrefix(sub, c+" ") })
		if !isGroup && !slices.Contains(excused, c) && !isMeasured(func(name string) bool { return name == c }) {
			t.Errorf("add %q to operations in operations.go, or to leftOut", c)
		}
	}
	for _, c := range excused {
		if !slices.Contains(commands, c) {
			t.Errorf("leftOut lists %q, which is not a command", c)
		}
	}
}

func TestEveryPageIsMeasured(t *testing.T) {
	wildcards := strings.NewReplacer("{$}", "", "{name}", "[^/]+")
	for _, pattern := range findAll(t, "internal/toolkit/web/page.go", `\{"(/[^"]*)", "\w+", \(\*pageRequest\)`) {
		if !isMeasured(regexp.MustCompile("^GET " + wildcards.Replace(pattern) + `(\?|$)`).MatchString) {
			t.Errorf("add the page %s to operations in operations.go", pattern)
		}
	}
}
