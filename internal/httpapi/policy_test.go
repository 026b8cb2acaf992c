package httpapi

import (
	"errors"
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/internal/nameserver/store"
)

// TestHalfAppliedFileSaysSo promises that no error claims that nothing was changed after the views were replaced.
func TestHalfAppliedFileSaysSo(t *testing.T) {
	for _, cause := range []error{cluster.ErrNoLeader, store.ErrRefused, cluster.ErrUnknownOutcome} {
		var got *api.Error
		if !errors.As(Translate(afterViews(cause)), &got) || got.Kind != api.KindTimeout ||
			!strings.Contains(got.Message, "the views were replaced") || strings.Contains(got.Message, "nothing") {
			t.Errorf("%v: %+v", cause, got)
		}
	}
	if err := afterViews(nil); err != nil {
		t.Error(err)
	}
}
