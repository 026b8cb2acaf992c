//go:build long

package operations

import (
	"cmp"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestHelmOutsideListener promises that the chart opens a listener, a service and the network policy for outside clients
// only if its values ask for them, and that it refuses values which Kubernetes would refuse or ignore.
func TestHelmOutsideListener(t *testing.T) {
	harness.Parallel(t)
	tools := filepath.Join("..", "..", "..", "scripts", "tools", "manifests")
	helm := strings.TrimSpace(outputOf(t, "go", "tool", "-C", tools, "-n", "helm"))
	const on = "outside.enabled=true,outside.skipAccessCheck=true,"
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

// TestHelmOutsideNeedsProtection checks that the chart exposes the outside listener only with an enforced policy, a list
// of networks, or the operator's consent.
func TestHelmOutsideNeedsProtection(t *testing.T) {
	harness.Parallel(t)
	helm := strings.TrimSpace(outputOf(t, "go", "tool", "-C", filepath.Join("..", "..", "..", "scripts", "tools", "manifests"), "-n", "helm"))
	const (
		enforced = "allow: [{role: read}]\n"
		reported = "mode: report\n" + enforced
	)
	for _, tc := range []struct {
		name, values, policy string
		exists               bool   // the cluster is running already
		installed            string // the policy that it was installed with
		refusal              string
	}{
		{name: "unprotected", refusal: "--set outside.skipAccessCheck=true"},
		{name: "node port", values: "outside.type=NodePort", refusal: "Set accessPolicy"},
		{name: "values of an older chart", values: "outside.skipAccessCheck=null,accessPolicy=null", refusal: "Set accessPolicy"},
		{name: "policy", policy: enforced},
		{name: "policy that denies nothing", policy: reported, refusal: "enforce mode"},
		{name: "the same with a capital", policy: "mode: Report\n" + enforced, refusal: "enforce mode"},
		{name: "policy without rules", policy: "mode: enforce\n", refusal: "enforce mode"},
		{name: "networks", values: "outside.sourceRanges={192.0.2.0/24}"},
		{name: "consent", values: "outside.skipAccessCheck=true"},
		{name: "upgrade with the installed policy", exists: true, installed: enforced, policy: enforced},
		{name: "upgrade that adds a policy", exists: true, policy: enforced, refusal: "namesrv access apply"},
		{name: "upgrade that changes the mode", exists: true, installed: reported, policy: enforced, refusal: "namesrv access apply"},
		{name: "upgrade with consent", exists: true, values: "outside.skipAccessCheck=true"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			args := []string{"template", "namesrv", deployFile(t, "helm"), "--namespace", "rocketmq", "--kube-version", "1.30.0",
				"--set", "outside.enabled=true," + tc.values}
			if tc.policy != "" {
				args = append(args, "--set-file", "accessPolicy="+harness.WriteFile(t, "policy.yaml", tc.policy))
			}
			if tc.exists {
				args = append(args, upgradeAt(serveRelease(t, tc.installed))...)
			}
			out, err := exec.CommandContext(harness.Context(t, time.Minute), helm, args...).CombinedOutput()
			if (err != nil) != (tc.refusal != "") {
				t.Fatalf("%v, want the refusal %q:\n%s", err, tc.refusal, out)
			}
			harness.CheckWords(t, string(out), cmp.Or(tc.refusal, "name: namesrv-outside"))
		})
	}
}

// serveRelease serves a release that was installed with the policy, if any, and returns a kubeconfig file for it.
func serveRelease(t *testing.T, policy string) string {
	t.Helper()
	objects := map[string]string{
		"/apis/apps/v1/namespaces/rocketmq/statefulsets/namesrv":  `{"apiVersion":"apps/v1","kind":"StatefulSet"}`,
		"/api/v1/namespaces/rocketmq/configmaps/namesrv-founders": `{"apiVersion":"v1","kind":"ConfigMap"}`,
	}
	if policy != "" {
		objects["/api/v1/namespaces/rocketmq/configmaps/namesrv-access"] =
			fmt.Sprintf(`{"apiVersion":"v1","kind":"ConfigMap","data":{"policy.yaml":%q}}`, policy)
	}
	return serveObjects(t, objects)
}
