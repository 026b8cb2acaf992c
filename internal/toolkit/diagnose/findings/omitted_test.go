package findings

import (
	"fmt"
	"testing"
	"time"

	"namesrv/admin/api"
)

func withDeadBrokers(count int) *Input {
	s := &Input{Now: now}
	for i := range count {
		name := fmt.Sprint(i)
		s.Died = append(s.Died, DeadGroup{Name: "b" + name, Topics: []string{"t" + name}})
	}
	return s
}

func TestOmittedFindingsAreCountedAndExplained(t *testing.T) {
	s := withDeadBrokers(150)
	found := new(FirstSeen).Check(s)
	if count := Count(Problems(Reported(found))); len(found) != maxPerRule+1 || count != 150 {
		t.Fatalf("%d findings for %d problems", len(found), count)
	}
	wantParts(t, found[maxPerRule].Finding, "50 more problems of the kind broker-died")
	for _, chosen := range [][]api.Finding{OfBroker(found, "b149"), s.OfTopic(found, "t149", nil)} {
		if len(chosen) != 1 {
			t.Fatalf("%+v", chosen)
		}
		wantParts(t, chosen[0], "Broker b149 ")
	}
	found = new(FirstSeen).Check(withDeadBrokers(1500))
	wantParts(t, OfBroker(found, "b1499")[0], "At least 1400 more problems", "too many to tell")
}

func TestOrderedTopicsOfOneBrokerShareAFinding(t *testing.T) {
	s := &Input{Now: now, Groups: []Group{group("a", "h:1")}}
	s.ServesOrders = true
	for i := range 150 {
		s.Orders = append(s.Orders, Order{Topic: fmt.Sprintf("t%03d", i), Value: "a:4;x:4"})
	}
	found := new(FirstSeen).Check(s)
	if len(found) != 1 || len(OfBroker(found, "x")) != 1 {
		t.Fatalf("%d findings", len(found))
	}
	wantParts(t, found[0].Finding, "t000, t001, t002 and 147 more list x")
	wantParts(t, s.OfTopic(found, "t149", nil)[0], "topic t149 lists x", "ORDER_TOPIC_CONFIG t149 a:4")
	if s.Drained = map[string]bool{"x": true}; len(wrongOrders(s)) > 0 {
		t.Error("a drained broker is reported, although routes leave it out")
	}
}

func TestDeadBrokerWithDroppedList(t *testing.T) {
	s := &Input{Groups: []Group{group("a", "h:1")}, Died: []DeadGroup{{Name: "b", IsListDropped: true}}}
	wantParts(t, deadBrokers(s)[0].Finding, "Their names are unknown")
}

func TestSilentMasterIsOnlyExplained(t *testing.T) {
	for silence, want := range map[time.Duration]int{31 * time.Second: 0, 45 * time.Second: 1} {
		s := &Input{Now: now, Groups: []Group{group("a", "h:1")}}
		s.LookUp = func(name string) Topic { return topic(name, "a") }
		s.Groups[0].Brokers[0].Seen = now.Add(-silence)
		found := new(FirstSeen).Check(s)
		if explained := s.OfTopic(found, "t", nil); len(found) > 0 || len(explained) != want {
			t.Errorf("after %s: found %+v, explained %+v", silence, found, explained)
		}
	}
}
