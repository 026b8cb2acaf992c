//go:build system || long

package webui

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"github.com/chromedp/chromedp"
)

// shows returns a condition that is true if the visible text of an element contains all given texts.
func shows(selector string, texts ...string) string {
	condition := "true"
	for _, text := range texts {
		condition += fmt.Sprintf(` && !!document.querySelector(%s)?.innerText.replace(/\s+/g, ' ').includes(%s)`,
			strconv.Quote(selector), strconv.Quote(text))
	}
	return condition
}

// awaitText waits until the content of the page shows all given texts.
func (b *browser) awaitText(texts ...string) {
	b.t.Helper()
	b.await(fmt.Sprintf("the page shows %q", texts), shows("main", texts...))
}

// awaitNotice waits until the notices show all given texts, and are completely in view.
func (b *browser) awaitNotice(texts ...string) {
	b.t.Helper()
	const inView = `(r => r.top >= 0 && r.bottom <= innerHeight)(document.getElementById('notices').getBoundingClientRect())`
	b.await(fmt.Sprintf("a notice in view shows %q", texts), shows("#notices", texts...)+" && "+inView)
}

// click clicks on an element with the mouse.
func (b *browser) click(selector string) {
	b.t.Helper()
	at := eval[[]float64](b, `(e => { e.scrollIntoView({block: 'center'}); const r = e.getClientRects()[0];
		return [r.x + r.width / 2, r.y + r.height / 2] })(document.querySelector(`+strconv.Quote(selector)+`))`)
	b.runActions("click on "+selector, chromedp.MouseClickXY(at[0], at[1]))
}

// screenshot saves the visible part of the page at two widths, if NAMESRV_SCREENSHOTS names a directory.
func (b *browser) screenshot(name string) {
	b.t.Helper()
	dir := os.Getenv("NAMESRV_SCREENSHOTS")
	if dir == "" {
		return
	}
	for _, width := range []int64{375, 1280} {
		b.runActions("resize", chromedp.EmulateViewport(width, 700))
		image, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, fmt.Sprintf("%s-%d.png", name, width)), image, 0o644)
		}
		if err != nil {
			b.t.Fatal(err)
		}
	}
}
