//go:build long

package operations

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/systemtest/harness"
)

// TestHelmOutsideListener promises that the chart opens a listener, a service and the network policy for outside clients
// only if its values ask for them, and that it refuses values which Kubernetes would refuse or ignore.
func TestHelmOutsideListener(t *testing.T) {
	harness.Parallel(t)
	tools := filepath.Join("..", "..", "tools", "manifests")
	helm := strings.TrimSpace(outputOf(t, "go", "tool", "-C", tools, "-n", "helm"))
	const on = "outside.enabled=true,"
	for _, tc := range []struct {
		name, values string
		want         []string // parts of the manifests; nil if they must not mention the listener
		refusal      string
	}{
		{name: "default", values: "replicas=3"},
		{name: "values of an older chart", values: "outside=null"},
		{name: "enabled after an older chart", values: on + "outside.type=null,outside.port=null", want: []string{"type: LoadBalancer\n", "port: 9876\n"}},
		{name: "load balancer", values: on + "outside.port=80,outside.annotations.internal=yes,outside.sourceRanges={192.0.2.0/24}",
			want: []string{"type: LoadBalancer\n", "port: 80\n", `annotations: {"internal":"yes"}`, `loadBalancerSourceRanges: ["192.0.2.0/24"]`}},
		{name: "node port", values: on + "outside.type=NodePort,outside.nodePort=30876", want: []string{"type: NodePort\n", "nodePort: 30876\n"}},
		{name: "node port of a ClusterIP", values: on + "outside.type=ClusterIP,outside.nodePort=30876", refusal: "outside.nodePort needs"},
		{name: "networks without a load balancer", values: on + "outside.type=NodePort,outside.sourceRanges={192.0.2.0/24}", refusal: "outside.sourceRanges needs"},
		{name: "unknown type", values: on + "outside.type=Ingress", refusal: "schema"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			out, err := exec.CommandContext(harness.Context(t, time.Minute), helm, "template", "namesrv", deployFile(t, "helm"),
				"--kube-version", "1.30.0", "--set", tc.values).CombinedOutput()
			rendered := string(out)
			if (err != nil) != (tc.refusal != "") || !strings.Contains(rendered, tc.refusal) {
				t.Fatalf("%v, want the refusal %q:\n%s", err, tc.refusal, rendered)
			}
			switch {
			case tc.want != nil:
				harness.CheckWords(t, rendered, append(tc.want, "{name: outside, containerPort: 19876}")...)
				env := outputOf(t, "go", "run", "-C", tools, ".", harness.WriteFile(t, "rendered.yaml", rendered))
				harness.CheckWords(t, env, "NAMESRV_LISTEN=0.0.0.0:9876,outside=0.0.0.0:19876\n")
			case err == nil && strings.Contains(rendered, "outside"):
				t.Errorf("the manifests mention the listener:\n%s", rendered)
			}
		})
	}
}
