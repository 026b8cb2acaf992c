//go:build system || long

package webui

import (
	"syscall"
	"testing"
	"time"

	"namesrv/test/system/harness"
)

// TestPageNoticesPeerThatHangs promises that an open page says when it is no longer up to date because its peer hangs,
// and that it continues afterwards.
func TestPageNoticesPeerThatHangs(t *testing.T) {
	harness.Parallel(t)
	n := harness.StartNode(t, "n1")
	b := openBrowser(t)
	b.open("http://" + n.Admin + "/changes")
	b.await("the page is live", "!document.getElementById('live').hidden")
	harness.Signal(t, n, syscall.SIGSTOP)
	harness.Eventually(t, time.Minute, "the page says that it is not live", func() error {
		if eval[bool](b, "document.getElementById('offline').hidden") {
			return errNotYet
		}
		return nil
	})
	b.awaitNotice("Not live", "s ago)")
	b.screenshot("own-peer-frozen")
	harness.Signal(t, n, syscall.SIGCONT)
	harness.Put(t, n.Client, "after-the-pause", "v")
	b.await("the page is live again", "document.getElementById('offline').hidden && document.querySelector('main').textContent.includes('after-the-pause')")
}
