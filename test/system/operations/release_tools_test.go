//go:build long

package operations

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/test/system/harness"
)

// TestHelmChart promises that Helm accepts the chart in the folder deploy, and that the chart sets the same
// environment variables as the Kubernetes manifests there. If the chart is installed with five replicas, the list of
// peers must contain all five.
func TestHelmChart(t *testing.T) {
	harness.Parallel(t)
	tools, chart := filepath.Join("..", "..", "..", "scripts", "tools", "manifests"), deployFile(t, "helm")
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
