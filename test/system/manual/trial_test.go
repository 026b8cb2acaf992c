//go:build long

package manual

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// installTrial gives all simulated hosts the commands mqadmin and mqbroker, which run the scripts of these names. The
// hosts cannot download anything, so the scripts get the caches of this machine.
func installTrial(t *testing.T, h *harness.Host) {
	t.Helper()
	jars, err := rocketmq.Artifacts(t.Context(), rocketmq.Default)
	if err != nil {
		t.Fatal(err)
	}
	caches, err := exec.CommandContext(t.Context(), "go", "env", "GOCACHE", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	build, modules, _ := strings.Cut(strings.TrimSpace(string(caches)), "\n")
	for _, name := range []string{"mqadmin", "mqbroker"} {
		script, err := filepath.Abs(filepath.Join("..", "..", "..", "scripts", name))
		if err != nil {
			t.Fatal(err)
		}
		text := fmt.Sprintf("#!/bin/sh\nGOCACHE=%q GOMODCACHE=%q %s=%q exec %q \"$@\"\n", build, modules, rocketmq.CacheEnv, filepath.Dir(jars), script)
		h.Run(t, fmt.Sprintf(`install -m 755 %q "$HOSTS/bin/%s"`, harness.WriteFile(t, name, text), name))
	}
}

// TestTrialWithKeys promises that the trial broker and mqadmin sign their requests if they get the files that
// docs/access.md shows. The broker registers under a policy that demands its key, and only mqadmin with tools.yml can
// delete a topic.
func TestTrialWithKeys(t *testing.T) {
	harness.ParallelJVMs(t)
	harness.NeedJava(t, rocketmq.Default)
	h := harness.StartHosts(t, "machine")["machine"]
	installTrial(t, h)
	h.Run(t, "mkdir conf")
	for name, text := range map[string]string{
		"access.keys":    "brokers secret-of-the-brokers\nops secret-of-the-operators\n",
		"policy.yaml":    "allow:\n  - {role: read}\n  - {role: broker, key: brokers}\n  - {role: admin, key: ops}\n",
		"broker.conf":    accessFile(t, "properties", "innerClientAuthenticationCredentials", "secret-of-the-brokers"),
		"conf/tools.yml": accessFile(t, "yaml", "accessKey: ops", "secret-of-the-operators"),
	} {
		if err := os.WriteFile(filepath.Join(h.Home, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	h.Serve(t, "namesrv server --access-keys-file access.keys --access-policy-file policy.yaml")
	// "go run" does not pass signals on. The trap sends one to the whole process group of the script, as Ctrl+C does.
	broker := h.Start(t, h.Home, `set -m; mqbroker 127.0.0.1:9876 -c broker.conf listenPort=10911 & trap 'kill -INT -- -$!; wait' TERM; wait`)
	if _, err := broker.WaitLine(harness.Context(t, 5*time.Minute), "broker-a is ready at 127.0.0.1:10911"); err != nil {
		t.Fatal(err)
	}

	const topic = " -n 127.0.0.1:9876 -c DefaultCluster -t orders 2>&1"
	harness.CheckWords(t, h.Run(t, "mqadmin updateTopic"+topic), "success")
	harness.CheckWords(t, h.Run(t, "ROCKETMQ_HOME=elsewhere mqadmin deleteTopic"+topic), "does not sign", "CODE: 16", "role admin")
	harness.CheckWords(t, h.Run(t, "ROCKETMQ_HOME=. mqadmin deleteTopic"+topic), "delete topic [orders] from NameServer success")
}

// accessFile returns the first file in docs/access.md that contains the given text, with a secret filled in.
func accessFile(t *testing.T, language, containing, secret string) string {
	t.Helper()
	for _, b := range harness.PageBlocks(t, "access.md", language) {
		if strings.Contains(b.Text, containing) {
			return strings.ReplaceAll(b.Text, "SECRET", secret)
		}
	}
	t.Fatalf("docs/access.md has no file with %q", containing)
	return ""
}
