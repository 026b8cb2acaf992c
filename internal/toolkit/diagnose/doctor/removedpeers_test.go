package doctor

import (
	"slices"
	"testing"

	"namesrv/fsm/history"
)

func TestRemovedPeers(t *testing.T) {
	events := []*history.Event{
		{Kind: history.Member, Member: "n5", Title: "n5 was removed from the cluster"},
		{Kind: history.Member, Member: "n1", Title: "the cluster was recovered from the data of n1"},
		{Kind: history.Member, Member: "n2", Title: "n2 was asked to leave the cluster"},
		{Kind: history.Member, Member: "n3", Title: "n3 was removed from the cluster"},
		{Kind: history.Member, Member: "n4", Title: "n4 was removed from the cluster"},
		{Kind: history.Member, Member: "n4", Title: "n4 joined the cluster"},
	}
	if got := removedPeers(events); !slices.Equal(got, []string{"n2", "n3"}) {
		t.Errorf("got %v", got)
	}
}
