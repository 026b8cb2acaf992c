package httpapi

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"namesrv/admin/api"
	"namesrv/cluster"
	"namesrv/internal/nameserver"
	"namesrv/internal/nameserver/store"
)

// TestTranslate promises that the HTTP API returns errors of the server with the right kind, such as
// api.KindNotFound, and with the same text.
func TestTranslate(t *testing.T) {
	late := context.DeadlineExceeded
	tests := []struct {
		name string
		err  error
		kind api.Kind
	}{
		{"no leader", fmt.Errorf("%w: %w", cluster.ErrNoLeader, late), api.KindNoLeader},
		{"absent", nameserver.ErrAbsent, api.KindNotFound},
		{"refused", fmt.Errorf("%w: it is the last peer", cluster.ErrRefused), api.KindRefused},
		{"refused by the service", fmt.Errorf("%w: there is no setting x", store.ErrRefused), api.KindRefused},
		{"not known to all", cluster.ErrTooNew, api.KindRefused},
		{"open", fmt.Errorf("%w: %w", cluster.ErrUnknownOutcome, late), api.KindTimeout},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			got := Translate(tc.err)
			var known *api.Error
			if !errors.As(got, &known) || known.Kind != tc.kind || got.Error() != tc.err.Error() {
				t.Errorf("%v (%T), want kind %s and the words %v", got, got, tc.kind, tc.err)
			}
		})
	}
}
