//go:build system || long

package operations

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestPackage promises that nfpm, which builds deb and rpm packages, accepts the package description, and that the
// package contains the program, the systemd unit, the licence, the alert rules, the dashboard, and the manual with
// every file that it links to.
func TestPackage(t *testing.T) {
	harness.NeedProgram(t, "dpkg-deb", "dpkg")
	buildNfpm(t)
	harness.Parallel(t)
	file := filepath.Join(t.TempDir(), "namesrv.deb")
	cmd := exec.CommandContext(harness.Context(t, 5*time.Minute), "go", "tool", "-modfile=scripts/tools/go.mod",
		"nfpm", "package", "-f", "deploy/packages/nfpm.yaml", "-p", "deb", "-t", file)
	cmd.Dir = filepath.Join("..", "..", "..")
	cmd.Env = append(os.Environ(), "VERSION=1.2.3", "ARCH=amd64", "BINARY="+harness.Binary(t),
		"SOURCE_DATE_EPOCH=994000000") // in July 2001
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("nfpm: %v\n%s", err, out)
	}
	content := outputOf(t, "dpkg-deb", "--contents", file)
	for _, want := range []string{"/usr/bin/namesrv", "/usr/lib/systemd/system/namesrv.service",
		"/usr/share/doc/namesrv/copyright", "/usr/share/doc/namesrv/docs/recover.md",
		"/usr/share/doc/namesrv/docs/reference/limits.md", "/usr/share/doc/namesrv/deploy/prometheus/rules.yml",
		"/usr/share/doc/namesrv/deploy/grafana/namesrv.json"} {
		if !strings.Contains(content, want+"\n") {
			t.Errorf("the package lacks %s:\n%s", want, content)
		}
	}
	for line := range strings.Lines(content) {
		if !strings.Contains(line, " 2001-07-") {
			t.Errorf("the package is not reproducible, because this entry ignores SOURCE_DATE_EPOCH: %s", line)
		}
	}
	unpacked := t.TempDir()
	outputOf(t, "dpkg-deb", "--extract", file, unpacked)
	checkLinkedFilesExist(t, unpacked)
}

// linkedFile matches a relative Markdown link. Package repocheck checks the anchors.
var linkedFile = regexp.MustCompile(`\]\(([^\s:#)]+)[#)]`)

func checkLinkedFilesExist(t *testing.T, root string) {
	t.Helper()
	err := filepath.WalkDir(root, func(page string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(page) != ".md" {
			return err
		}
		for _, link := range linkedFile.FindAllStringSubmatch(readFile(t, page), -1) {
			if _, err := os.Stat(filepath.Join(filepath.Dir(page), link[1])); err != nil {
				t.Errorf("%s links to %s, which nfpm.yaml does not list", strings.TrimPrefix(page, root), link[1])
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// buildNfpm compiles nfpm into Go's build cache, which takes minutes if the cache is cold. Call it before
// harness.Parallel, so that the compiler does not starve other tests of CPU time.
func buildNfpm(t *testing.T) {
	t.Helper()
	cmd := exec.CommandContext(harness.Context(t, 20*time.Minute), "go", "tool", "-modfile=scripts/tools/go.mod", "-n", "nfpm")
	cmd.Dir = filepath.Join("..", "..", "..")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("building nfpm: %v\n%s", err, out)
	}
}
