//go:build system || long

package webui

import (
	"context"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"namesrv/test/system/harness"
)

// networkChanged is the error with which Chromium aborts requests when another test adds a network device.
const networkChanged = "ERR_NETWORK_CHANGED"

// browser is a tab of a real browser.
type browser struct {
	t   *testing.T
	ctx context.Context
}

// openBrowser starts Chromium with an empty profile. The test fails if the browser prints a message to its console,
// such as an exception or a violation of the content security policy, unless the message contains one of the expected
// texts.
func openBrowser(t *testing.T, expected ...string) *browser {
	t.Helper()
	harness.NeedProgram(t, "chromium", "chromium")
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath("chromium"), chromedp.UserDataDir(t.TempDir()), chromedp.WindowSize(1280, 900))
	options = append(options, chromedp.Flag("no-proxy-server", true))
	expected = append(expected, networkChanged)
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium refuses to use its sandbox as root
	}
	ctx, stop := chromedp.NewExecAllocator(harness.Context(t, 5*time.Minute), options...)
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(ctx)
	b := &browser{t: t, ctx: ctx}
	if err := chromedp.Do(ctx); err != nil {
		t.Fatal("start the browser: ", err)
	}
	messages, reading := chromedp.Console(ctx), sync.WaitGroup{}
	reading.Go(func() {
		for m, err := range messages {
			isExpected := slices.ContainsFunc(expected, func(text string) bool { return strings.Contains(m.Text, text) })
			if err == nil && m.Type != "debug" && !isExpected {
				t.Errorf("in the console of the browser: %s %s %s", m.Type, m.Text, m.URL)
			}
		}
	})
	t.Cleanup(func() {
		closeTab()
		reading.Wait()
	})
	return b
}

// runActions executes actions in the browser.
func (b *browser) runActions(what string, actions ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
	defer cancel()
	if err := chromedp.Do(ctx, actions...); err != nil {
		b.t.Fatalf("%s: %v", what, err)
	}
}

// open opens a page and waits until it is loaded.
func (b *browser) open(url string) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, time.Minute)
	defer cancel()
	err := chromedp.Do(ctx, chromedp.Navigate(url))
	for err != nil && strings.Contains(err.Error(), networkChanged) {
		err = chromedp.Do(ctx, chromedp.Navigate(url))
	}
	if err != nil {
		b.t.Fatalf("open %s: %v", url, err)
	}
}

// pressKeys presses keys, one after the other.
func (b *browser) pressKeys(keys string) {
	b.t.Helper()
	b.runActions("press "+keys, chromedp.KeyEvent(keys))
}

// pressSlash presses the key "/". If a script of the page handles this key, the browser does not type the character
// into a text field. The method pressKeys would always type it.
func (b *browser) pressSlash() {
	b.t.Helper()
	key := input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Key: "/", Text: "/"}
	if _, err := chromedp.Call(b.ctx, input.DispatchKeyEvent, key); err != nil {
		b.t.Fatal("press /: ", err)
	}
}

// eval returns the value of a JavaScript expression in the open page.
func eval[T any](b *browser, expression string) T {
	b.t.Helper()
	value, err := chromedp.Run(b.ctx, chromedp.Evaluate[T](expression))
	if err != nil {
		b.t.Fatalf("%s: %v", expression, err)
	}
	return value
}

// await evaluates a JavaScript expression again and again until it is true. If the browser opens another page
// meanwhile, the method continues on the new page.
func (b *browser) await(what, condition string) {
	b.t.Helper()
	harness.Eventually(b.t, time.Minute, what, func() error {
		yes, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool](condition))
		if err == nil && !yes {
			err = errNotYet
		}
		return err
	})
}
