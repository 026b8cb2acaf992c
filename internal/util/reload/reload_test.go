package reload

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestHangingReadDelaysItsCallersOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Runner
		disk, began, reads := make(chan struct{}), time.Now(), 0
		read := func() { <-disk; reads++ }
		for range 3 {
			r.Do(read)
		}
		close(disk)
		synctest.Wait()
		r.Do(read)
		if took := time.Since(began); took != patience || reads != 2 {
			t.Errorf("%d reads in %v, want 2 in %v", reads, took, patience)
		}
	})
}
