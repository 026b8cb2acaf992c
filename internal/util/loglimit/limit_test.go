package loglimit

import (
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestOneLineAMinuteForEachSubject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limit
		if !l.Allow("a") || !l.Allow("b") || l.Allow("a") {
			t.Error("want one line about each subject")
		}
		time.Sleep(pause - time.Second)
		if l.Allow("a") {
			t.Error("a second line before the minute is over")
		}
		time.Sleep(time.Second)
		if !l.Allow("a") {
			t.Error("no line after a minute")
		}
	})
}

func TestLinesAboutManySubjectsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l Limit
		for range 3 {
			if n := countAllowed(&l, 10*maxSubjects); n != maxSubjects {
				t.Errorf("%d lines in a minute, want %d", n, maxSubjects)
			}
			time.Sleep(pause)
		}
	})
}

// countAllowed calls l.Allow for n different subjects, and returns how often the result was true.
func countAllowed(l *Limit, n int) (count int) {
	for i := range n {
		if l.Allow(time.Now().String() + strconv.Itoa(i)) {
			count++
		}
	}
	return count
}

func TestNextLineCountsDroppedOnes(t *testing.T) {
	var (
		l    Limit
		text strings.Builder
	)
	log := hclog.New(&hclog.LoggerOptions{Output: &text, DisableTime: true})
	for _, subject := range []string{"a", "a", "a", "b", "c"} {
		l.For(log, subject).Info(subject)
	}
	if want := "[INFO]  a\n[INFO]  b: dropped=2\n[INFO]  c\n"; text.String() != want {
		t.Errorf("logged %q, want %q", text.String(), want)
	}
}
