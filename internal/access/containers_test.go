package access

import (
	"net/netip"
	"strings"
	"testing"

	"namesrv/admin/api"
)

func portInContainer(policy, network string) *port {
	p := newPort(policy)
	p.cfg.ContainerNetworks = func() []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix(network)} }
	return p
}

func TestRulesSurviveRecreatingContainers(t *testing.T) {
	for _, tt := range []struct{ network, broker, allowed, denied string }{
		{"172.18.0.0/16", "172.18.0.5", "172.18.0.2 172.18.0.6 172.18.0.255", "172.18.0.1 172.19.0.5"},
		{"172.18.0.0/16", "172.18.3.5", "172.18.3.1", "172.18.0.1"},
		{"10.1.0.16/28", "10.1.0.20", "10.1.0.18 10.1.0.30", "10.1.0.17 10.1.0.32"},
		{"10.1.0.0/31", "10.1.0.0", "", "10.1.0.1"},
		{"fd00::/64", "fd00::5", "fd00::2 fd00::ff", "fd00::1"},
		{"172.18.0.0/16", "172.18.0.1", "", "172.18.0.2"},
		{"172.18.0.0/16", "10.0.4.7", "", "10.0.4.8"}, // another host
	} {
		p := portInContainer("mode: report\nallow:\n- role: read\n", tt.network)
		_ = p.send(from(tt.broker), api.RoleBroker, "b")
		_, rule, _ := strings.Cut(Remedy(p.Refusals()[0]), "policy: ")
		for _, text := range []string{Suggest(p.overview("b"), Enforce).Policy, p.policy + rule} {
			policy := mustParse(t, text)
			for addrs, want := range map[string]bool{tt.broker + " " + tt.allowed: true, tt.denied: false} {
				for addr := range strings.FieldsSeq(addrs) {
					if policy.Allows(from(addr), api.RoleBroker, "b") != want {
						t.Errorf("%s: want allowed = %v in\n%s", addr, want, text)
					}
				}
			}
		}
	}
}

func TestSuggestionDoesNotOpenPublishedPorts(t *testing.T) {
	p := portInContainer("mode: report\nallow: [{role: read}]", "172.18.0.0/16")
	_ = p.send(at(from("172.18.0.1"), "outside"), api.RoleAdmin, "")
	checkWords(t, Remedy(p.Refusals()[0]), "anyone who connects to a published port")
	_ = p.send(from("172.18.0.5"), api.RoleBroker, "b")
	text := Suggest(p.overview("b"), Enforce).Policy
	checkWords(t, text, "admin is granted to anyone who connects to a published port", "broker is granted to every container")
	policy := mustParse(t, text)
	if policy.Allows(at(from("172.18.0.5"), "outside"), api.RoleBroker, "b") || policy.Allows(at(from("10.0.0.7"), "outside"), api.RoleAdmin, "") {
		t.Errorf("the published listener is open:\n%s", text)
	}
}
