package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"namesrv/systemtest/harness"
)

// items is a set of lines such as "flag namesrv cluster join --wait".
type items map[string]bool

func (s items) add(words ...string) { s[strings.Join(words, " ")] = true }

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: go run ./systemtest/interfaces COMMIT")
		os.Exit(2)
	}
	if err := record(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "interfaces:", err)
		os.Exit(1)
	}
}

var routePattern = regexp.MustCompile(`"((?:GET|PUT|POST|PATCH|DELETE) /[^" ]*)"`)

func record(commit string) error {
	binary, err := harness.BuildRelease(commit)
	if err != nil {
		return err
	}
	// A server cannot list its routes. The source supplies candidates, and the server confirms each of them.
	source, err := exec.Command("git", "grep", "-h", "Handle", commit, "--", "*.go", ":!*_test.go", ":!systemtest").Output()
	if err != nil {
		return fmt.Errorf("search the routes of %s: %w", commit, err)
	}
	var routes []string
	for _, m := range routePattern.FindAllSubmatch(source, -1) {
		routes = append(routes, string(m[1]))
	}
	page, err := exec.Command("git", "show", commit+":"+jsonPage).Output()
	if err != nil {
		return fmt.Errorf("read %s of %s: %w", jsonPage, commit, err)
	}
	found, err := observe(binary, routes, string(page))
	if err != nil {
		return err
	}
	text := strings.Join(slices.Sorted(maps.Keys(found)), "\n") + "\n"
	return os.WriteFile(filepath.Join("systemtest", "interfaces", "testdata", commit+".txt"), []byte(text), 0o644)
}

// observe returns the interface of a binary. routes are the HTTP routes to try, and page is the text of its jsonPage.
func observe(binary string, routes []string, page string) (items, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	found := items{}
	found.addDocumentedFields(page)
	if err := found.addCommands(ctx, binary); err != nil {
		return nil, err
	}
	return found, found.addServer(ctx, binary, routes)
}
