package terminal

import (
	"fmt"
	"io"
	"time"
)

// progressInterval is the time before the first update of a [Progress], and between updates.
const progressInterval = 250 * time.Millisecond

// eraseLine moves the cursor to the start of the line, and clears the line.
const eraseLine = "\r\x1b[K"

// Progress is a line on a terminal that counts the steps of a slow command. It prints nothing to files and pipes.
type Progress struct {
	terminal io.Writer // nil if the output is not a terminal
	what     string
	total    int
	updated  time.Time
	isShown  bool
}

// NewProgress returns a line such as "storing keys: 300 of 4000".
func NewProgress(w io.Writer, what string, total int) *Progress {
	p := &Progress{what: what, total: total, updated: time.Now()}
	if IsOutput(w) {
		p.terminal = w
	}
	return p
}

// Set reports how many steps are done.
func (p *Progress) Set(done int) {
	if p.terminal == nil || done == p.total || time.Since(p.updated) < progressInterval {
		return
	}
	p.updated, p.isShown = time.Now(), true
	fmt.Fprintf(p.terminal, "%s%s: %d of %d", eraseLine, p.what, done, p.total)
}

// Clear removes the line, so that the result or an error can take its place.
func (p *Progress) Clear() {
	if p.isShown {
		p.isShown = false
		fmt.Fprint(p.terminal, eraseLine)
	}
}
