package simulator

import (
	"context"
	"strings"
	"testing"
	"time"
)

// TestHistoryChecks gives the checks one history for each way to break guarantee 4.
func TestHistoryChecks(t *testing.T) {
	type request struct {
		kind, value  string
		began, ended int64 // seconds
		outcome      outcome
	}
	first, second := request{"put", "v1", 0, 1, succeeded}, request{"put", "v2", 10, 11, succeeded}
	abandoned := request{"put", "v1", 0, 9, unresponsive}
	for name, tt := range map[string]struct {
		requests      []request
		applied, want string
	}{
		"concurrent read": {[]request{first, second, {"get", "v1", 9, 12, succeeded}}, "v1 v2", ""},
		"stale read":      {[]request{first, second, {"get", "v1", 12, 13, succeeded}}, "v1 v2", "not linearizable"},
		"early read":      {[]request{first, second, {"get", "v2", 2, 3, succeeded}}, "v1 v2", "not linearizable"},
		"lost write":      {[]request{first, second}, "v2", "is lost"},
		"repeated write":  {[]request{first, second}, "v1 v2 v1", "applied twice"},
		"refused write":   {[]request{{"put", "v1", 0, 1, refused}}, "v1", "was applied"},
		"write in flight": {[]request{abandoned, second}, "v2 v1", ""},
		"expired write":   {[]request{{"put", "v1", 0, 1, unresponsive}, second}, "v2 v1", "has undone"},
	} {
		w := &world{result: Result{Checks: Counts{}}}
		w.ctx, w.end = context.WithCancel(t.Context())
		var operations []*operation
		for _, r := range tt.requests {
			operations = append(operations, &operation{
				peer: &peer{w: w, name: "n0"}, value: r.value, isWrite: r.kind == "put", outcome: r.outcome,
				began: time.Unix(r.began, 0), ended: time.Unix(r.ended, 0), call: r.began, ret: r.ended,
			})
		}
		var applied []string
		for value := range strings.FieldsSeq(tt.applied) {
			applied = append(applied, digestOf(value))
		}
		w.checkAppliedWrites(operations, applied)
		w.checkLinearizable("key", operations)
		failure := w.result.Failure
		if (failure == nil) != (tt.want == "") || failure != nil && !strings.Contains(failure.What, tt.want) {
			t.Errorf("%s: got %v, want %q", name, failure, tt.want)
		}
	}
}
