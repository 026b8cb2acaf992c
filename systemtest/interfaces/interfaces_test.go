//go:build system || long

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"namesrv/systemtest/harness"
)

// TestNothingDisappears promises that the present program has everything that was recorded for a release.
func TestNothingDisappears(t *testing.T) {
	harness.Parallel(t)
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no recorded releases: %v", err)
	}
	releases := map[string][]string{} // by item
	var routes []string
	for _, file := range files {
		for _, item := range strings.Split(strings.TrimSpace(read(t, file)), "\n") {
			releases[item] = append(releases[item], strings.TrimSuffix(filepath.Base(file), ".txt"))
			if route, ok := strings.CutPrefix(item, "route "); ok {
				routes = append(routes, route)
			}
		}
	}
	present, err := observe(harness.Binary(t), routes, read(t, "../../"+jsonPage))
	if err != nil {
		t.Fatal(err)
	}
	for item, commits := range releases {
		if !present[item] {
			t.Errorf("%q of release %s has disappeared", item, strings.Join(commits, " and "))
		}
	}
}

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
