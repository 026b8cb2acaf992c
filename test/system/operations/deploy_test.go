//go:build system || long

package operations

import (
	"bufio"
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// deployFile returns the path of a file in the folder deploy.
func deployFile(t *testing.T, parts ...string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join(append([]string{"..", "..", "..", "deploy"}, parts...)...))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// outputOf runs a program and returns its standard output. It fails the test if the program fails.
func outputOf(t *testing.T, name string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // the time limit is long, because the program may have to be compiled first
	defer cancel()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s %s: %v\n%s%s", name, strings.Join(args, " "), err, &stdout, &stderr)
	}
	return stdout.String()
}

// TestPrometheusFiles promises that Prometheus accepts the files in deploy/prometheus, and that the tests of the alert
// rules pass.
func TestPrometheusFiles(t *testing.T) {
	harness.Parallel(t)
	promtool(t, nil, "check", "config", deployFile(t, "prometheus", "prometheus.yml"))
	promtool(t, nil, "test", "rules", deployFile(t, "prometheus", "rules_test.yml"))
}

// TestSystemdUnit promises that systemd accepts the unit file in the folder deploy and rates its security as good. The
// server must accept the settings in the unit file and in the sample environment file.
func TestSystemdUnit(t *testing.T) {
	harness.Parallel(t)
	harness.NeedProgram(t, "systemd-analyze", "systemd")
	binary := harness.Binary(t)
	text := readFile(t, deployFile(t, "systemd", "namesrv.service"))
	unit := filepath.Join(t.TempDir(), "namesrv.service") // systemd checks that the program in the unit file exists
	if err := os.WriteFile(unit, []byte(strings.ReplaceAll(text, "ExecStart=namesrv", "ExecStart="+binary)), 0o644); err != nil {
		t.Fatal(err)
	}
	if complaints := outputOf(t, "systemd-analyze", "verify", "--man=no", "--recursive-errors=no", unit); complaints != "" {
		t.Errorf("systemd-analyze verify: %s", complaints)
	}
	// systemd-analyze rates the security of the unit from 0 (best) to 100 (worst). It fails if the result is greater
	// than the value of --threshold.
	outputOf(t, "systemd-analyze", "security", "--offline=yes", "--no-pager", "--threshold=25", unit)
	if regexp.MustCompile(`(?m)^ProcSubset=pid`).MatchString(text) {
		t.Error("ProcSubset=pid hides /proc/sys/net/core/somaxconn, so the accept queue has only 128 places")
	}
	harness.CheckWords(t, text, "\nStartLimitIntervalSec=0\n", "\nRestart=always\n", "\nRestartSec=5\n") // never give up, and never in a tight loop

	var env []string
	for _, pair := range regexp.MustCompile(`(?m)^Environment=(.*)$`).FindAllStringSubmatch(text, -1) {
		env = append(env, strings.Fields(strings.ReplaceAll(pair[1], "%S", t.TempDir()))...)
	}
	env = append(env, assignmentLines(readFile(t, deployFile(t, "systemd", "namesrv.env")))...)
	acceptsEnvironment(t, env)
}

// TestKubernetesManifests promises that the Kubernetes manifests in the folder deploy have no unknown fields and no
// references to missing objects, and that the server accepts their settings.
func TestKubernetesManifests(t *testing.T) {
	harness.Parallel(t)
	env := outputOf(t, "go", "run", "-C", filepath.Join("..", "..", "..", "scripts", "tools", "manifests"), ".", deployFile(t, "kubernetes", "namesrv.yaml"))
	dir := t.TempDir() // replaces /data, the volume of the container
	acceptsEnvironment(t, append(assignmentLines(strings.ReplaceAll(env, "/data/", dir+"/")), "NAMESRV_DATA_DIR="+dir))
}

// TestDeployPages promises that all namesrv commands, Compose profiles and environment variables in the pages
// about installation and deployment exist.
func TestDeployPages(t *testing.T) {
	var page string
	names := "install.md deploy.md compose.md kubernetes.md reference/compose.md reference/hosts.md"
	for name := range strings.FieldsSeq(names) {
		page += readFile(t, filepath.Join("..", "..", "..", "docs", name))
	}
	for _, c := range regexp.MustCompile(`(?m)\bnamesrv ((?:cluster|server|snapshot)(?: [a-z]+)?)`).FindAllStringSubmatch(page, -1) {
		outputOf(t, harness.Binary(t), append(strings.Fields(c[1]), "--help")...)
	}
	compose := readFile(t, filepath.Join("..", "..", "..", "docker-compose.yml"))
	for _, profile := range regexp.MustCompile(`--profile (\w+)`).FindAllStringSubmatch(page, -1) {
		if !strings.Contains(compose, `profiles: ["`+profile[1]+`"]`) {
			t.Errorf("docker-compose.yml has no profile %s", profile[1])
		}
	}
	help := outputOf(t, harness.Binary(t), "server", "--help")
	for _, name := range regexp.MustCompile(`\bNAMESRV_[A-Z_]+`).FindAllString(page, -1) {
		if !strings.Contains(help, "$"+name) && !strings.Contains(compose, "${"+name+":") {
			t.Errorf("neither the server nor docker-compose.yml reads %s", name)
		}
	}
}

// acceptsEnvironment checks that the server has a flag for each NAMESRV_ environment variable, and that the value takes
// effect.
func acceptsEnvironment(t *testing.T, env []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, harness.Binary(t), "server", "-p")
	cmd.Env = slices.Concat([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + t.TempDir()}, env)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("server -p with %q: %v\n%s", env, err, out)
	}
	help := outputOf(t, harness.Binary(t), "server", "--help")
	for _, pair := range env {
		name, value, _ := strings.Cut(pair, "=")
		if !strings.HasPrefix(name, "NAMESRV_") {
			continue
		}
		if !strings.Contains(help, "$"+name) {
			t.Errorf("no flag of the server reads %s", name)
		}
		if name == "NAMESRV_LISTEN" { // the server shows the port of this address as the setting listenPort, like the Apache name server
			value = "listenPort=" + value[strings.LastIndex(value, ":")+1:]
		}
		if !strings.Contains(string(out), value) {
			t.Errorf("%s has no effect:\n%s", pair, out)
		}
	}
}

// assignmentLines returns the lines NAME=VALUE of a text, without comments.
func assignmentLines(text string) []string {
	var list []string
	lines := bufio.NewScanner(strings.NewReader(text))
	for lines.Scan() {
		if line := strings.TrimSpace(lines.Text()); line != "" && !strings.HasPrefix(line, "#") {
			list = append(list, line)
		}
	}
	return list
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
