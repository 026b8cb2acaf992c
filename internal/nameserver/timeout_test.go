package nameserver

import (
	"testing"
	"time"

	"namesrv/internal/nameserver/liveness"
)

// TestTimeoutsAreBounded promises that a broker cannot register with a timeout that is too short or too long.
func TestTimeoutsAreBounded(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		sent string
		want time.Duration
	}{
		{"", 2 * time.Minute}, {"soon", 2 * time.Minute}, {"0", 2 * time.Minute}, {"-1", 2 * time.Minute}, {"-9223372036854775808", 2 * time.Minute},
		{"1", liveness.MinTimeout}, {"10000", 10 * time.Second}, {"3600001", liveness.MaxTimeout},
		{"9223372036854", liveness.MaxTimeout}, {"9223372036855", liveness.MaxTimeout}, {"9223372036854775807", liveness.MaxTimeout}, {"9223372036854775808", 2 * time.Minute},
	} {
		r := newRig(t)
		b := master("t1", "t2")
		b.extra = fields{"heartbeatTimeoutMillis": tc.sent}
		r.dial().register(b)
		if got := r.tables.State().RegisteredByKey(b.key()).TimeoutMillis; got != tc.want.Milliseconds() {
			t.Errorf("%q is stored as %d ms, want %v", tc.sent, got, tc.want)
		}
	}
}
