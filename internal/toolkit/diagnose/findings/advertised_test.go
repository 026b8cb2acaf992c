package findings

import (
	"strings"
	"testing"

	"namesrv/admin/api"
)

const someAddressProblem = "it advertises x:1 and listens on y:1, but n1 does not reach it there"

// withWrongAddress returns three peers, of which n1 has been told of a problem of n3.
func withWrongAddress(change func(n3 *Peer)) []Peer {
	all := peers("n1", "n2", "n3")
	all[0].AddressProblems = map[string]string{"n3": someAddressProblem}
	change(&all[2])
	return all
}

func TestWrongPeerAddresses(t *testing.T) {
	want := []string{"Peer n3 is not reached at its peer address: " + someAddressProblem}
	testRule(t, wrongPeerAddresses, []ruleTest{
		{"no problem", Input{Peers: peers("n1", "n2", "n3")}, nil},
		{"its own report", Input{Peers: withWrongAddress(func(p *Peer) {
			p.AddressProblems = map[string]string{"n3": someAddressProblem}
		})}, want},
		{"an unreachable peer", Input{Peers: withWrongAddress(func(p *Peer) { p.Responded = false })}, want},
		{"just corrected", Input{Peers: withWrongAddress(func(*Peer) {})}, nil},
	})
}

func TestWrongAddressIsNotBlamedOnFirewalls(t *testing.T) {
	s := &Input{Now: now, HasLeader: true, Peers: withWrongAddress(func(p *Peer) { p.Responded = false })}
	found := downMembers(s)
	if len(found) != 1 || found[0].Follows != api.RulePeerAddress || strings.Contains(found[0].Fix, "firewall") {
		t.Errorf("%+v", found)
	}
}

func TestWrongClientAddresses(t *testing.T) {
	all := peers("n1", "n2", "n3")
	all[0].Responded, all[1].ClientAddressProblem = false, "it advertises x:1"
	testRule(t, wrongClientAddresses, []ruleTest{
		{"no problem", Input{Peers: peers("n1")}, nil},
		{"beside an unreachable peer", Input{Peers: all}, []string{"Peer n2 has a wrong client address: it advertises x:1"}},
	})
}
