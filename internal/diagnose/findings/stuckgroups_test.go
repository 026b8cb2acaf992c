package findings

import (
	"strings"
	"testing"
)

func TestStuckGroups(t *testing.T) {
	found := stuckGroups(&Input{Stuck: []StuckGroup{{Name: "broker-a", Awaited: []int64{1}, Waiting: []string{"host:10911"}}}})
	if len(found) != 1 || !strings.HasSuffix(found[0].Fix, "(unreplicated messages are lost): namesrv controller clean broker-a 1") {
		t.Fatalf("found %+v", found)
	}
	for line := range strings.Lines(found[0].Fix) {
		if !strings.HasPrefix(line, "#") {
			t.Errorf("pasting the fix would run %q", line)
		}
	}
}
