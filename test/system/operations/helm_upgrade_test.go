//go:build long

package operations

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestHelmUpgradeKeepsTheMajority promises that the chart refuses an upgrade during which Kubernetes would stop a ready
// pod while another one is down, and accepts all other upgrades.
func TestHelmUpgradeKeepsTheMajority(t *testing.T) {
	harness.Parallel(t)
	helm := strings.TrimSpace(outputOf(t, "go", "tool", "-C", filepath.Join("..", "..", "..", "scripts", "tools", "manifests"), "-n", "helm"))
	for _, tc := range []struct{ name, pods, values, refusal string }{
		{"healthy", "ready ready ready", "replicas=3", ""},
		{"first pod down", "down ready ready", "replicas=3", "namesrv-0 is not ready"},
		{"pod missing", "ready missing ready", "replicas=3", "namesrv-1 is not ready"},
		{"pod stopping", "stopping ready ready", "replicas=3", "--set uncheckedRevision=1"},
		{"check skipped", "down ready ready", "uncheckedRevision=1", ""},
		{"check skipped for another revision", "down ready ready", "uncheckedRevision=7", "namesrv-0 is not ready"},
		{"values of an older chart", "down ready ready", "uncheckedRevision=null", "namesrv-0 is not ready"},
		{"repair of a failed upgrade", "ready ready down", "replicas=3", ""},
		{"cluster never formed", "down down down", "replicas=3", ""},
		{"more peers", "ready ready ready", "replicas=5", ""},
		{"fewer peers", "ready ready ready down down", "replicas=3", ""},
		{"fewer peers, but one is a member", "ready ready ready down ready", "replicas=3", "namesrv-4 is still a member"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			args := []string{"template", "namesrv", deployFile(t, "helm"), "--namespace", "rocketmq", "--set", tc.values}
			args = append(args, upgradeAt(servePods(t, strings.Fields(tc.pods)))...)
			out, err := exec.CommandContext(harness.Context(t, time.Minute), helm, args...).CombinedOutput()
			if (err != nil) != (tc.refusal != "") || !strings.Contains(string(out), tc.refusal) {
				t.Errorf("%v, want the refusal %q:\n%s", err, tc.refusal, out)
			}
		})
	}
}

// upgradeAt returns the options with which "helm template" renders an upgrade at a server of [serveObjects], which has no
// OpenAPI schema.
func upgradeAt(kubeconfig string) []string {
	return []string{"--is-upgrade", "--dry-run=server", "--disable-openapi-validation", "--kubeconfig", kubeconfig}
}

// servePods serves the part of the Kubernetes API that Helm needs to look up pods, and returns a kubeconfig file for it.
func servePods(t *testing.T, states []string) string {
	t.Helper()
	objects := map[string]string{}
	for i, state := range states {
		if pod, exists := map[string]string{
			"ready":    `"status":{"conditions":[{"type":"Ready","status":"True"}]}`,
			"down":     `"status":{"conditions":[{"type":"Ready","status":"False"},{"type":"PodScheduled","status":"True"}]}`,
			"stopping": `"status":{"conditions":[{"type":"Ready","status":"True"}]},"metadata":{"deletionTimestamp":"2026-01-31T15:04:05Z"}`,
		}[state]; exists {
			objects["/api/v1/namespaces/rocketmq/pods/namesrv-"+strconv.Itoa(i)] = `{"apiVersion":"v1","kind":"Pod",` + pod + `}`
		}
	}
	return serveObjects(t, objects)
}

// serveObjects serves Kubernetes objects, given as JSON by their paths, and returns a kubeconfig file for the server.
func serveObjects(t *testing.T, objects map[string]string) string {
	t.Helper()
	api := http.NewServeMux()
	serve := func(path, body string) {
		api.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, body)
		})
	}
	serveDiscovery(serve)
	for path, object := range objects {
		serve(path, object)
	}
	server := httptest.NewServer(api)
	t.Cleanup(server.Close)
	return harness.WriteFile(t, "kubeconfig", `{"apiVersion":"v1","kind":"Config","current-context":"test",
		"contexts":[{"name":"test","context":{"cluster":"test"}}],"clusters":[{"name":"test","cluster":{"server":"`+server.URL+`"}}]}`)
}

// serveDiscovery describes the server and the kinds of objects in the chart. Helm needs that to build the objects.
func serveDiscovery(serve func(path, body string)) {
	serve("/version", `{"major":"1","minor":"30","gitVersion":"v1.30.0"}`)
	serve("/api", `{"kind":"APIVersions","versions":["v1"]}`)
	var groups []string
	for group, kinds := range map[string][]string{
		"":                  {"Pod", "ConfigMap", "Service"},
		"apps":              {"StatefulSet"},
		"policy":            {"PodDisruptionBudget"},
		"networking.k8s.io": {"NetworkPolicy"},
	} {
		root, version := "/api/", "v1"
		if group != "" {
			root, version = "/apis/", group+"/v1"
			groups = append(groups, fmt.Sprintf(`{"name":%q,"versions":[{"groupVersion":%q,"version":"v1"}]}`, group, version))
		}
		var resources []string
		for _, kind := range kinds {
			plural := strings.Replace(strings.ToLower(kind)+"s", "policys", "policies", 1)
			resources = append(resources, fmt.Sprintf(`{"name":%q,"namespaced":true,"kind":%q}`, plural, kind))
		}
		serve(root+version, fmt.Sprintf(`{"kind":"APIResourceList","groupVersion":%q,"resources":[%s]}`,
			version, strings.Join(resources, ",")))
	}
	serve("/apis", `{"kind":"APIGroupList","groups":[`+strings.Join(groups, ",")+`]}`)
}
