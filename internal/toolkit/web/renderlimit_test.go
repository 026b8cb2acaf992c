package web

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestOtherDiagnosisWaitsForOnePageAtMost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const viewers, buildTime = 20, 100 * time.Millisecond
		pages := New(Config{Source: newFixture(0)})
		var building sync.WaitGroup
		defer building.Wait()
		for range viewers {
			building.Go(func() {
				if pages.acquireSlot(t.Context()) == nil {
					<-time.After(buildTime)
					pages.Slots.Release(1)
				}
			})
		}
		synctest.Wait()
		began := time.Now()
		if err := pages.Slots.Acquire(t.Context(), 1); err != nil {
			t.Fatal(err)
		}
		pages.Slots.Release(1)
		if waited := time.Since(began); waited > 2*buildTime {
			t.Errorf("waited %v, which is more than for the page being built and the next", waited)
		}
	})
}
