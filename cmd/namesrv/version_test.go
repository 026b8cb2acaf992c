package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestVersionOfABuildFromAClone(t *testing.T) {
	t.Cleanup(func() { commit = "" })
	for hash, build := range map[string]string{"0123456789abcdef": "+0123456789ab", "fedcba9876543210": "+fedcba987654", "unknown": "+devel"} {
		commit = hash
		if got, want := runProgram(t, "version").stdout, "namesrv "+release+build+" ("; !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want it to begin with %q", got, want)
		}
	}
}

func TestReleaseHasTheSameNumberEverywhere(t *testing.T) {
	for file, newest := range map[string]string{
		"CHANGELOG.md":                `(?m)^## (\d\S*)`,
		"docs/reference/upgrades.md":  `(?m)^\| (\d+\.\d+\.\d+) \|`,
		"deploy/helm/Chart.yaml":      `(?m)^appVersion: "(.*)"`,
		"deploy/compose/compose.yaml": `localhost/namesrv:([\d.]+)`,
		"docs/compose-cluster.md":     `localhost/namesrv:([\d.]+)`,
	} {
		text, err := os.ReadFile("../../" + file)
		if err != nil {
			t.Fatal(err)
		}
		if found := regexp.MustCompile(newest).FindStringSubmatch(string(text)); found == nil || found[1] != release {
			t.Errorf("%s has %q, and version.go has %s", file, found, release)
		}
	}
}
