//go:build system || long

package webui

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"namesrv/internal/testutil/process"
	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

// startNginx runs nginx with the manual's configuration in front of a peer, and returns its URL.
func startNginx(t *testing.T, n *harness.Node) string {
	t.Helper()
	addr, err := rocketmq.FreeAddr()
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(harness.PageText(t, "reference/web.md"), "```nginx\n")
	block, _, _ = strings.Cut(block, "```")
	block = strings.NewReplacer("listen 8080", "listen "+addr, "127.0.0.1:9874", n.Admin).Replace(block)
	dir := t.TempDir()
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		block += fmt.Sprintf("%s_temp_path %s;\n", kind, filepath.Join(dir, kind))
	}
	config := harness.WriteFile(t, "nginx.conf",
		"daemon off; master_process off; pid nginx.pid; error_log stderr; events {}\nhttp { access_log off;\n"+block+"}")
	nginx, err := process.Start(process.Config{Path: "nginx", Args: []string{"-p", dir, "-e", "stderr", "-c", config}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nginx.Kill)
	harness.Eventually(t, time.Minute, "nginx listens", func() error {
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			return fmt.Errorf("%w: %s", err, nginx.Stderr())
		}
		return conn.Close()
	})
	return "http://" + addr
}

// TestRestartBehindNginx promises that a page keeps its content while the proxy responds with 502, says how old that
// content is, and continues after the restart without another sign-in.
func TestRestartBehindNginx(t *testing.T) {
	harness.Parallel(t)
	harness.NeedProgram(t, "nginx", "nginx")
	n := harness.StartNode(t, "n1", "--admin-token-file", harness.WriteFile(t, "token", "correct-horse\n"))
	harness.Put(t, n.Client, "before-the-restart", "v")
	root := startNginx(t, n)
	b := openBrowser(t, "status of 401", "status of 502", "ERR_INCOMPLETE_CHUNKED_ENCODING")
	b.open(root + "/changes")
	b.enterToken("correct-horse")
	b.await("the page is live", "document.getElementById('live')?.hidden === false")
	eval[bool](b, "window.loadedOnce = true")

	n.Kill()
	b.await("a refresh gets the status 502",
		"performance.getEntriesByType('resource').some(e => e.initiatorType === 'fetch' && e.responseStatus === 502)")
	b.awaitNotice("Not live", "s ago)")
	b.await("the content stays", shows("main", "before-the-restart")+" && document.getElementById('live').hidden")
	b.screenshot("proxy-502")

	harness.Start(t, n)
	harness.Put(t, n.Client, "after-the-restart", "v")
	b.await("the same page is live again",
		shows("main", "after-the-restart")+" && document.getElementById('offline').hidden && window.loadedOnce === true")
}
