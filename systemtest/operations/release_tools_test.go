//go:build long

package operations

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"namesrv/systemtest/harness"
)

// TestHelmChart promises that Helm accepts the chart in the folder deploy, and that the chart sets the same
// environment variables as the Kubernetes manifests there. If the chart is installed with five replicas, the list of
// peers must contain all five.
func TestHelmChart(t *testing.T) {
	harness.Parallel(t)
	tools, chart := filepath.Join("..", "..", "tools", "manifests"), deployFile(t, "helm")
	outputOf(t, "go", "tool", "-C", tools, "helm", "lint", "--strict", "--quiet", chart)
	settings := func(replicas string) string {
		file := filepath.Join(t.TempDir(), "rendered.yaml")
		rendered := outputOf(t, "go", "tool", "-C", tools, "helm", "template", "namesrv", chart, "--kube-version", "1.30.0", "--set", "replicas="+replicas)
		if err := os.WriteFile(file, []byte(rendered), 0o644); err != nil {
			t.Fatal(err)
		}
		return outputOf(t, "go", "run", "-C", tools, ".", file)
	}
	sorted := func(text string) []string { return slices.Sorted(slices.Values(assignmentLines(text))) }
	manifests := outputOf(t, "go", "run", "-C", tools, ".", deployFile(t, "kubernetes", "namesrv.yaml"))
	if diff := cmp.Diff(sorted(manifests), sorted(settings("3"))); diff != "" {
		t.Errorf("settings of the manifests (-) and the chart (+):\n%s", diff)
	}
	five := settings("5")
	for _, want := range []string{"NAMESRV_BOOTSTRAP_EXPECT=5\n", ",namesrv-4.namesrv-peers:9875\n"} {
		if !strings.Contains(five, want) {
			t.Errorf("five peers lack %q:\n%s", want, five)
		}
	}
}

// TestPackage promises that nfpm, which builds deb and rpm packages, accepts the package description, and that the
// package contains the program, the systemd unit and the licence.
func TestPackage(t *testing.T) {
	harness.Parallel(t)
	harness.NeedProgram(t, "dpkg-deb", "dpkg")
	file := filepath.Join(t.TempDir(), "namesrv.deb")
	cmd := exec.CommandContext(harness.Context(t, 5*time.Minute), "go", "tool", "-modfile=tools/go.mod", "nfpm", "package",
		"-f", "deploy/packages/nfpm.yaml", "-p", "deb", "-t", file)
	cmd.Dir = filepath.Join("..", "..")
	cmd.Env = append(os.Environ(), "VERSION=1.2.3", "ARCH=amd64", "BINARY="+harness.Binary(t),
		"SOURCE_DATE_EPOCH=994000000") // in July 2001
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("nfpm: %v\n%s", err, out)
	}
	content := outputOf(t, "dpkg-deb", "--contents", file)
	for _, want := range []string{"/usr/bin/namesrv", "/usr/lib/systemd/system/namesrv.service", "/usr/share/doc/namesrv/copyright",
		"/usr/share/doc/namesrv/docs/recover.md", "/usr/share/doc/namesrv/docs/reference/limits.md"} {
		if !strings.Contains(content, want+"\n") {
			t.Errorf("the package lacks %s:\n%s", want, content)
		}
	}
	for line := range strings.Lines(content) {
		if !strings.Contains(line, " 2001-07-") {
			t.Errorf("the package is not reproducible, because this entry ignores SOURCE_DATE_EPOCH: %s", line)
		}
	}
}
