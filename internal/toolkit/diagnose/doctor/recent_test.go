package doctor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/web"
)

func TestRecentWaitsForTheNextCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := New()
		check := func() *web.Diagnosis {
			result := &web.Diagnosis{Began: time.Now(), Input: findings.Input{Now: time.Now()}}
			d.store(result)
			return result
		}
		first := check()
		if d.Recent(t.Context(), time.Second) != first {
			t.Error("want the recent result without waiting")
		}
		time.Sleep(5 * time.Second)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if d.Recent(ctx, time.Second) != first || len(d.wanted) != 1 {
			t.Error("want the old result after the timeout, and a request for a check")
		}
		time.AfterFunc(time.Second, func() { check() })
		if d.Recent(t.Context(), time.Second) == first {
			t.Error("want the result of the next check")
		}
	})
}
