package terminal

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var file, terminal strings.Builder
		quiet, shown := NewProgress(&file, "storing keys", 3), NewProgress(&terminal, "storing keys", 3)
		shown.terminal = &terminal
		for _, p := range []*Progress{quiet, shown} {
			p.updated = time.Now()
			p.Set(1) // too early
			time.Sleep(progressInterval)
			p.Set(2)
			p.Clear()
		}
		if want := eraseLine + "storing keys: 2 of 3" + eraseLine; terminal.String() != want || file.Len() > 0 {
			t.Errorf("terminal %q, want %q; file %q", terminal.String(), want, file.String())
		}
	})
}
