//go:build system || long

package slips

// asAdded is what every added peer has. An initial peer refuses a --peer-advertise that is missing from --join.
const asAdded = "--bootstrap-expect=0 "

var peerAddressSlips = []slip{
	{
		name: "peer-advertise of an initial peer has a typo", flags: "--peer-advertise=239.0.0.3:9875",
		refused: words("--peer-advertise, 239.0.0.3:9875, is not one of them"),
	},
	{
		name: "peer-advertise of an initial peer is that of another", flags: "--peer-advertise=$ns1:9875",
		finding: "peer-address", words: words("ns3", "advertises $ns1:9875", "another peer responds"),
	},
	{
		name: "peer-advertise has a typo", quick: true, flags: asAdded + "--peer-advertise=239.0.0.3:9875",
		finding: "peer-address", words: words("ns3", "advertises 239.0.0.3:9875", "listens on"),
	},
	{
		name: "peer-advertise has an unknown host name", flags: asAdded + "--peer-advertise=ns33.invalid:9875",
		finding: "peer-address", words: words("ns3", "advertises ns33.invalid:9875"),
	},
	{
		name: "peer-advertise has another port", flags: asAdded + "--peer-advertise=$self:9857",
		finding: "peer-address", words: words("ns3", "advertises $ns3:9857"),
	},
	{
		name: "peer-advertise has the client port", flags: asAdded + "--peer-advertise=$self:9876",
		finding: "peer-address", words: words("ns3", "advertises $ns3:9876"),
	},
	{
		name: "peer-advertise is that of staging", flags: asAdded + "--peer-advertise=$spare:9875",
		change:  startStaging,
		finding: "peer-address", words: words("ns3", "advertises $spare:9875"),
	},
	{
		name: "peer-advertise is that of another peer", flags: asAdded + "--peer-advertise=$ns1:9875",
		finding: "peer-address", words: words("ns3", "advertises $ns1:9875", "another peer responds"),
	},
	{
		name: "peer-advertise is shared by all peers", on: "ns2 ns3", flags: asAdded + "--peer-advertise=$ns1:9875",
		finding: "peer-address", words: words("ns3", "advertises $ns1:9875", "another peer responds"),
	},
	{
		name: "peer-advertise is swapped", on: "ns2 ns3", flags: asAdded,
		change: func(s *site) {
			s.ns2.set("--peer-advertise=$ns3:9875")
			s.ns3.set("--peer-advertise=$ns2:9875")
		},
		finding: "peer-address", words: words("ns3", "advertises $ns2:9875", "another peer responds"),
	},
	{
		name: "peer-advertise is loopback", flags: asAdded + "--peer-advertise=127.0.0.1:9875",
		finding: "peer-address", words: words("ns3", "advertises 127.0.0.1:9875"),
	},
	{
		name: "peer-advertise is the floating IP of another host", flags: asAdded + "--peer-advertise=$floating:9875",
		change:  func(s *site) { s.ns1.shell(takeFloatingIP) },
		finding: "peer-address", words: words("ns3", "advertises $floating:9875", "another peer responds"),
	},
	{
		name: "peer-advertise is a floating IP that moves", shell: takeFloatingIP,
		flags: asAdded + "--peer-advertise=$floating:9875", then: moveFloatingIP,
		finding: "peer-address", words: words("ns3", "advertises $floating:9875", "another peer responds"),
	},
	{
		name: "peer-advertise of an added peer has a typo", when: afterGrowth, flags: "--peer-advertise=239.0.0.3:9875",
		finding: "peer-address", words: words("ns3", "advertises 239.0.0.3:9875"),
	},
	{
		name: "peer-advertise has a typo at a join", when: atJoin, flags: "--peer-advertise=239.0.0.3:9875",
		joinRefused: words("239.0.0.3:9875", "--peer-advertise"),
	},
	{
		name: "peer-advertise is that of another peer at the bootstrap", when: atBootstrap,
		flags: "--peer-advertise=$ns1:9875", out: everyPeer,
		finding: "bootstrap-blocked", words: words("--peer-advertise $ns3:9875"),
	},
	{
		name: "peer-listen is loopback", flags: "--peer-listen=127.0.0.1:9875", out: "ns3",
		finding: "peer-address", words: words("ns3", "listens on 127.0.0.1:9875"),
	},
	{
		name: "peer-listen has another port", flags: "--peer-listen=0.0.0.0:9857", out: "ns3",
		finding: "peer-address", words: words("ns3", "listens on", ":9857"),
	},
	{
		name: "peer-listen is that of another peer", flags: "--peer-listen=$ns1:9875",
		refused: words("--peer-listen", "$ns1:9875"),
	},
	{
		name: "data moves to a new host with the old address", flags: "--peer-advertise=$ns3:9875",
		change: moveToSpare, out: "ns3", undo: moveBack,
		finding: "peer-address", words: words("ns3", "advertises $ns3:9875"),
	},
}

var clientAddressSlips = []slip{
	{
		name: "listen is loopback", flags: "--listen=127.0.0.1:9876", out: "ns3",
		finding: "client-address", words: words("ns3", "advertises $ns3:9876", "listens on 127.0.0.1:9876"),
	},
	{
		name: "listen has another port", flags: "--listen=0.0.0.0:9867", out: "ns3",
		finding: "client-address", words: words("ns3", "advertises $ns3:9876", "listens on 0.0.0.0:9867"),
	},
	{
		name: "advertise is that of another peer", quick: true, flags: "--advertise=$ns1:9876", withheld: true,
		finding: "client-address", words: words("ns3", "advertises $ns1:9876", "node ID ns1"),
	},
	{
		name: "advertise is that of another peer at the bootstrap", when: atBootstrap,
		flags: "--advertise=$ns1:9876", withheld: true,
		finding: "client-address", words: words("ns3", "advertises $ns1:9876", "node ID ns1"),
	},
	{
		name: "advertise is loopback", flags: "--advertise=127.0.0.1:9876", withheld: true,
		finding: "client-address", words: words("ns3", "advertises 127.0.0.1:9876", "loopback"),
	},
	{
		name: "advertise is loopback at a join", when: atJoin, flags: "--advertise=127.0.0.1:9876", withheld: true,
		finding: "client-address", words: words("ns3", "advertises 127.0.0.1:9876", "loopback"),
	},
	{
		name: "advertise has the peer port", flags: "--advertise=$self:9875", withheld: true,
		finding: "client-address", words: words("ns3", "advertises $ns3:9875", "peer port"),
	},
	{
		name: "advertise is that of staging", flags: "--advertise=$spare:9876", change: startStaging, withheld: true,
		finding: "client-address", words: words("ns3", "advertises $spare:9876", "node ID spare"),
	},
}

// correctChanges look like slips, but must raise no finding.
var correctChanges = []slip{
	{name: "data moves to a new host", quick: true, flags: asAdded, change: moveToSpare, undo: moveBack},
	{
		name: "two peers swap their hosts", on: "ns2 ns3",
		change: func(s *site) {
			s.ns2.shell(swapData)
			s.ns2.host, s.ns3.host = s.ns3.host, s.ns2.host
		},
		undo: "if [ $self = $ns2 ]; then " + swapData + "; fi",
	},
	{
		name: "ports are forwarded", flags: asAdded + "--advertise=$self:19876 --peer-advertise=$self:19875",
		shell: `for port in 9875 9876; do
			iptables -w -t nat -A PREROUTING -p tcp --dport 1$port -j REDIRECT --to-ports $port
		done`,
	},
}
