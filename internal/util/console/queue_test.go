package console

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/internal/util/sysio"
)

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func newQueue(out io.Writer) *Queue {
	q := NewQueue(out)
	q.setNotice(func(dropped uint64) []byte { return fmt.Appendf(nil, "dropped %d\n", dropped) })
	return q
}

// numbered returns a line of 1 KiB.
func numbered(i int) string { return fmt.Sprintf("%01023d\n", i) }

func TestStalledReaderLosesTheOldestLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const fit, extra = maxQueued >> 10, 7
		r, w := io.Pipe()
		q := newQueue(w)
		want := numbered(0) + fmt.Sprintf("dropped %d\n", extra)
		for i := range 1 + extra + fit {
			fmt.Fprint(q, numbered(i))
			synctest.Wait() // the first line leaves the queue, and blocks in the pipe
			if i > extra {
				want += numbered(i)
			}
		}
		go func() {
			q.Flush(time.Now().Add(time.Second))
			w.Close()
		}()
		if got, _ := io.ReadAll(r); string(got) != want || q.Dropped() != extra {
			t.Errorf("read %d bytes, want %d; dropped %d lines, want %d", len(got), len(want), q.Dropped(), extra)
		}
	})
}

func TestFlushEndsAtItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		defer r.Close()
		q, deadline := newQueue(w), time.Now().Add(time.Second)
		fmt.Fprintln(q, "never read")
		if q.Flush(deadline); !time.Now().Equal(deadline) {
			t.Errorf("Flush returned %v after its deadline", time.Since(deadline))
		}
	})
}

func TestSlowReaderGetsTheLastLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		q := newQueue(writerFunc(func(p []byte) (int, error) {
			time.Sleep(50 * time.Millisecond) // takes no real time
			return out.Write(p)
		}))
		for i := range 1000 {
			fmt.Fprint(q, numbered(i))
		}
		q.Flush(time.Now().Add(flushTimeout))
		if got := out.String(); !strings.HasSuffix(got, numbered(999)) || !strings.Contains(got, fmt.Sprintf("\ndropped %d\n", q.Dropped())) {
			t.Errorf("the last line or the notice is missing in %d bytes", len(got))
		}
	})
}

func TestFullDiskTearsNoLaterLine(t *testing.T) {
	var out bytes.Buffer
	room := len("one\ntw")
	q := newQueue(writerFunc(func(p []byte) (int, error) {
		n, _ := out.Write(p[:min(len(p), room)])
		if room -= n; n < len(p) {
			return n, sysio.ENOSPC
		}
		return n, nil
	}))
	for _, lines := range [][]string{{"one", "two", "three"}, {"four", "five"}} {
		for _, line := range lines {
			fmt.Fprintln(q, line)
		}
		q.Flush(time.Now().Add(time.Minute))
		room = 100
	}
	if want := "one\ntw\ndropped 2\nfour\nfive\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}
