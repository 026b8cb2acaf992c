package httpapi

import (
	"reflect"
	"strings"
	"testing"

	"namesrv/admin/api"
)

func TestSizeWarnings(t *testing.T) {
	for voters, want := range map[int]string{1: "", 2: "cluster of two", 3: "", 4: "tolerate no more failures than 3", 5: "", 6: "than 5"} {
		if got := strings.Join(sizeWarnings(voters), " "); (want == "") != (got == "") || !strings.Contains(got, want) {
			t.Errorf("%d voters: %q", voters, got)
		}
	}
}

func TestLastVoterGetsAWarning(t *testing.T) {
	got, _ := changed(api.Change{Outcome: api.OutcomeDemoted, VotersBefore: 2, VotersAfter: 1}, nil)
	if warnings := got.(api.Change).Warnings; len(warnings) != 1 || !strings.Contains(warnings[0], "Only one voter") {
		t.Errorf("warnings: %q", warnings)
	}
}

func TestChangeStatesItsMajorities(t *testing.T) {
	got, _ := changed(api.Change{VotersBefore: 3, VotersAfter: 4, Warnings: []string{"n4 still runs"}}, nil)
	want := api.Change{VotersBefore: 3, VotersAfter: 4, MajorityBefore: 2, MajorityAfter: 3,
		Warnings: append([]string{"n4 still runs"}, sizeWarnings(4)...)}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
