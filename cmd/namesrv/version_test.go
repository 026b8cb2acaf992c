package main

import (
	"os"
	"regexp"
	"runtime/debug"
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

func TestVersionOfADownloadedModule(t *testing.T) {
	for module, want := range map[debug.Module]string{
		{Version: "v1.5.0", Sum: "h1:x"}:                "1.5.0",
		{Version: "v1.6.0-rc.1", Sum: "h1:x"}:           "1.6.0-rc.1",
		{Version: "(devel)"}:                            "",
		{Version: "v1.5.0+dirty"}:                       "",
		{Version: "v0.0.0-20260102030405-0123456789ab"}: "",
	} {
		if got := downloadedVersion(module); got != want {
			t.Errorf("%+v: got %q, want %q", module, got, want)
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
