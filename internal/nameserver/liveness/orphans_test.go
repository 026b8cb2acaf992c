package liveness

import (
	"testing"
	"time"
)

// The peer that sent the last successful probe is missing from the sighting.
func TestLeaderRemembersLastProbeOfOrphan(t *testing.T) {
	check(t, func(t *testing.T) {
		table, stale := newLeader(1, timeout), Observation{Verified: true, VerifiedAgo: time.Minute}
		table.keepOrphan(k00)
		elapse(table, orphanTimeout-time.Second)
		table.expireOrphan(k00, stale)
		wantDue(t, table)
		elapse(table, time.Second)
		table.expireOrphan(k00, stale)
		wantDue(t, table, k00)
	})
}

func TestLastQueryAboutDeadOrphan(t *testing.T) {
	for seen, want := range map[Observation]int{
		{Incomplete: true}:             1,
		{PeerBusy: true}:               0,
		{Inconclusive: true}:           0,
		{Seen: true, Ago: time.Second}: 0,
	} {
		table := newLeader(1, timeout)
		table.expireOrphan(k00, Observation{Verified: true, VerifiedAgo: orphanTimeout})
		due := table.Due().Keys
		table.Observe(k00, seen)
		if got := len(table.MarkDue(due)); got != want {
			t.Errorf("%+v: marked %d brokers, want %d", seen, got, want)
		}
	}
}

// The broker's only peer has returned, led the cluster, and failed again.
func TestProbeFromEarlierOutageShortensNoTimeout(t *testing.T) {
	table, stale := newLeader(1, timeout), Observation{Verified: true, VerifiedAgo: time.Minute}
	table.Inherit(k00, stale)
	if table.expireOrphan(k00, stale) {
		t.Error("the first failed probes of the new leader remove the broker")
	}
}
