package findings

import (
	"fmt"
	"testing"
)

func TestInvalidAddresses(t *testing.T) {
	at := func(host string) Input {
		return Input{Peers: append(peers("n1"), Peer{ID: "down"}), Groups: []Group{group("b", host+":10911")}}
	}
	replaced := at("${HOST_IP}")
	replaced.Views = []View{{Name: "outside", HasNetworks: true}}
	replaced.Groups[0].Brokers[0].InViews = map[string]string{"outside": "h:1"}
	tests := []ruleTest{{"replaced in a view", replaced, nil}}
	for _, host := range []string{
		"10.0.0.1", "rmq_broker_1", "broker-0.mq.svc.", "::1", "[fd00::1]", "fd00:0:0:0:0:0:0:1",
		"[fe80:0:0:0:0:0:0:1%eth0.2]", "fe80::1%2", "::ffff:10.0.0.1",
	} {
		tests = append(tests, ruleTest{host, at(host), nil})
	}
	for _, host := range []string{
		"10.0.0.1 # public", "10.0.0.1 ", "10.0.0.1\u00a0", "${HOST_IP}", "$(POD_IP)", "%HOST_IP%", `"10.0.0.1"`,
		"10.0.0.1:10911", "10.0.0.1,10.0.0.2", "http://mq", "[fd00::1", "fe80::1%eth0 # local",
	} {
		title := fmt.Sprintf("Broker b has registered the invalid address %q", host+":10911")
		tests = append(tests, ruleTest{host, at(host), []string{title}})
	}
	testRule(t, invalidAddresses, tests)
}
