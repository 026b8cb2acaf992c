package store

import (
	"strconv"
	"testing"
	"time"

	"namesrv/fsm"
)

// TestEachNoticeCountsTowardsTheLimit promises that the queue limits notices, and not log entries. One entry can cause a
// thousand notices, which keep the addresses of removed brokers in memory. A follower never empties the queue.
func TestEachNoticeCountsTowardsTheLimit(t *testing.T) {
	tables, index := NewTables(), uint64(0)
	apply := func(command fsm.Proposal) {
		index++
		c, err := tables.Decode(command.Encode(fsm.Level))
		if err != nil {
			t.Fatal(err)
		}
		tables.Apply(index, time.Now(), c)
	}
	apply(fsm.ChangeSettings(map[string]string{"notifyMinBrokerIdChanged": "true"}))
	var masters []fsm.Removal
	for i := range 2 * maxNotices {
		r := fsm.Registration{Cluster: "c", Broker: strconv.Itoa(i), Addr: "master", Acting: fsm.ActingTrue}
		apply(fsm.RegisterBroker(&r))
		masters = append(masters, fsm.Removal{Key: fsm.Key(r.Cluster, r.Broker, r.Addr), LogIndex: index})
		r.ID, r.Addr = 1, "slave"
		apply(fsm.RegisterBroker(&r))
	}
	apply(fsm.RemoveBrokers(masters))
	if got := len(tables.notices); got != maxNotices {
		t.Errorf("%d notices take %d places in the queue, want %d", len(masters), got, maxNotices)
	}
}
