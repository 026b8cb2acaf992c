package fsm

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
)

func TestDroppedListsLeaveATrace(t *testing.T) {
	fromLevel11(t, func(w *world) bool {
		stop := func(broker string) {
			w.register(reg(broker, 0, "A", atLevel(int(w.level))))
			w.removeAll()
		}
		for i := range maxLostGroups + 1 {
			stop(fmt.Sprint("x", i))
		}
		dropped := w.state().DroppedLists()
		if len(dropped) == 0 {
			return false
		}
		if kept := w.state().lost.Len(); len(dropped)+kept != maxLostGroups+1 {
			t.Errorf("%d lists are dropped, and %d kept", len(dropped), kept)
		}
		var snapshot bytes.Buffer
		if err := w.state().WriteSnapshot(&snapshot, SnapshotOrigin{}); err != nil {
			t.Fatal(err)
		}
		loaded := New()
		err := loaded.RestoreSnapshot(&snapshot)
		if err != nil || !slices.Equal(loaded.State().DroppedLists(), dropped) {
			t.Errorf("the snapshot has other names: %v", err)
		}
		w.apply(ForgetLost(dropped[0]))
		stop(dropped[1])
		w.register(reg(dropped[2], 0, "A", atLevel(int(w.level))))
		return slices.Equal(w.state().DroppedLists(), dropped[3:])
	})
}
