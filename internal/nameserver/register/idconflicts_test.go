package register

import (
	"slices"
	"testing"
	"time"
)

func TestOnlyTakingAnIDBackIsADispute(t *testing.T) {
	var d idConflicts
	now := time.Now()
	d.note(brokerID{broker: "b", addr: "new:1"}, "old:1", now)
	if got := d.current(now); got != nil {
		t.Errorf("after a move: %v", got)
	}
	d.note(brokerID{broker: "b", addr: "old:1"}, "new:1", now.Add(time.Minute))
	if got := d.current(now.Add(time.Minute)); !slices.Equal(got, []IDConflict{{"b", 0, [2]string{"new:1", "old:1"}}}) {
		t.Errorf("after the old broker has registered again: %v", got)
	}
	if got := d.current(now.Add(disputeMemory + time.Second)); got != nil {
		t.Errorf("after one has stopped: %v", got)
	}
}
