package fleet

import (
	"fmt"
	"testing"

	"namesrv/remoting/protocol"
)

// hostWith returns a healthy group with four queues, after some changes.
func hostWith(broker string, changes ...func(*Host)) Host {
	h := Host{Broker: broker, Read: 4, Write: 4, Perm: 6, BrokerPerm: 6, IsListed: true, HasMaster: true}
	for _, change := range changes {
		change(&h)
	}
	return h
}

func wiped(h *Host)      { h.Perm = 4 }
func drained(h *Host)    { h.IsDrained = true }
func readOnly(h *Host)   { h.Perm, h.BrokerPerm = 4, 4 }
func restricted(h *Host) { h.Perm, h.BrokerPerm, h.Denied = 4, 4, protocol.PermWrite }
func fewReads(h *Host)   { h.Read = 2 }
func absent(h *Host)     { h.IsListed, h.HasMaster, h.Fault = false, false, Absent }

func describe(a Access) string {
	switch {
	case a.IsStopped:
		return "stopped"
	case a.IsIntended:
		return fmt.Sprint(a.Extent, " as intended")
	}
	return a.Extent.String()
}

// TestIntent covers what the comparisons with real clients in test/system/clients cannot show.
func TestIntent(t *testing.T) {
	plain := func(hosts ...Host) Route { return Route{Hosts: hosts} }
	ordered := func(order string, hosts ...Host) Route { return Route{Hosts: hosts, Order: order, HasOrder: true} }
	for name, tt := range map[string]struct {
		route      Route
		send, read string
	}{
		"one of two is drained and stopped":    {plain(hostWith("a", drained, absent), hostWith("b")), "all", "all"},
		"the only one is drained":              {plain(hostWith("a", drained)), "stopped", "all"},
		"the only one is wiped":                {plain(hostWith("a", wiped)), "stopped", "all"},
		"a read-only topic is drained":         {plain(hostWith("a", readOnly, drained)), "none as intended", "all"},
		"a read-only broker is drained":        {plain(hostWith("a", restricted, drained)), "none as intended", "all"},
		"a read-only topic loses a group":      {plain(hostWith("a", readOnly), hostWith("b", readOnly, absent)), "none as intended", "all"},
		"the only writable group is gone":      {plain(hostWith("a", readOnly), hostWith("b", absent)), "none", "all"},
		"few read queues, and a stopped group": {plain(hostWith("a", fewReads), hostWith("b", absent)), "all", "some as intended"},
		"a wipe does not stop ordered sends":   {ordered("a:4", hostWith("a", wiped)), "all", "all"},
		"half of the ordered queues refuse":    {ordered("a:4;b:4", hostWith("a", restricted), hostWith("b")), "some", "all"},
		"an order without queues":              {ordered("a:0", hostWith("a")), "none", "all"},
	} {
		got := Judge(tt.route)
		if send, read := describe(got.Send), describe(got.Read); send != tt.send || read != tt.read {
			t.Errorf("%s: sending %s and reading %s, want %s and %s", name, send, read, tt.send, tt.read)
		}
	}
}
