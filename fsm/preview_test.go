package fsm

import (
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

// TestPreviewOfRandomRegistrations promises that a preview refuses exactly what the log would refuse, with the same remark,
// and reports every change.
func TestPreviewOfRandomRegistrations(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := New()
		limit := strconv.Itoa(rapid.IntRange(1, 60_000).Draw(t, "limit"))
		f.Apply(1, 0, mustDecode(EncodeSetOptions(map[string]string{"maxTableBytes": limit})))
		var past []*Registration
		for i := range uint64(rapid.IntRange(1, 60).Draw(t, "commands")) {
			before := f.State()
			st := drawStep(t, before, past)
			c := mustDecode(st.command)
			result := f.Apply(i+2, 0, c)
			if st.reg != nil {
				past = append(past, st.reg)
			}
			register, ok := c.command.(registerCommand)
			if !ok {
				continue
			}
			got := before.Preview(register.r)
			if got.Refused != result.Remark || got.IsUnchanged() != (result.Remark == "" && !result.Changed && !result.Conflict) {
				t.Fatalf("preview %+v, result %+v", got, result)
			}
		}
	})
}
