package findings

import "testing"

func TestUnreachableAddresses(t *testing.T) {
	local := []Peer{{ID: "n1", Client: "127.0.0.1:9876"}}
	broker := func(peers []Peer, address, source string) Input {
		return Input{Peers: peers, Groups: []Group{{Name: "b", Brokers: []Broker{{Address: address, Sources: []string{source}}}}}}
	}
	testRule(t, unreachableAddresses, []ruleTest{
		{"usual", broker(peers("n1"), "10.0.0.1:10911", "10.0.0.1"), nil},
		{"host name", broker(peers("n1"), "broker-a:10911", "10.0.0.1"), nil},
		{"loopback", broker(peers("n1"), "127.0.0.1:10911", "127.0.0.1"), []string{"Clients cannot reach broker b at 127.0.0.1:10911"}},
		{"empty host", broker(peers("n1"), ":10911", "10.0.0.1"), []string{"Clients cannot reach broker b at :10911"}},
		{"everything on one machine", broker(local, "127.0.0.1:10911", "127.0.0.1"), nil},
		{"all interfaces", broker(local, "0.0.0.0:10911", "127.0.0.1"), []string{"Clients cannot reach broker b at 0.0.0.0:10911"}},
		{"container on another host", broker(peers("n1"), "172.17.0.2:10911", "10.0.0.9"), []string{"Clients cannot reach broker b at 172.17.0.2:10911"}},
		{"containers of one network", broker(peers("n1"), "172.18.0.2:10911", "172.18.0.2"), nil},
		{"default network of AWS", broker(peers("n1"), "172.31.0.2:10911", "10.0.0.9"), nil},
	})
}
