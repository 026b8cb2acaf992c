//go:build system || long

package slips

const (
	newSecret     = "mv peer.secret secret.saved; namesrv cluster secret peer.secret"
	restoreSecret = "mv secret.saved peer.secret"
)

var settingSlips = []slip{
	{
		name: "peer-network-trusted replaces the secret", without: "--peer-secret-file", flags: "--peer-network-trusted",
		out: "ns3", finding: "peer-untrusted", words: words("secret"), doctorAt: everyPeer,
	},
	{
		name: "the secret differs", shell: newSecret, undo: restoreSecret, out: "ns3",
		finding: "peer-untrusted", words: words("secret"), doctorAt: everyPeer,
	},
	{
		name: "the secret differs at the bootstrap", when: atBootstrap, shell: newSecret, undo: restoreSecret,
		out: everyPeer, finding: "bootstrap-blocked", words: words("$ns3:9875", "--peer-secret-file"),
	},
	{
		name: "the secret is missing at a join", when: atJoin, without: "--peer-secret-file", flags: "--peer-network-trusted",
		joinRefused: words("--peer-secret-file"),
	},
	{
		name: "the secret file is missing", shell: "mv peer.secret secret.saved", undo: restoreSecret,
		refused: words("peer.secret", "no such file"),
	},
	{name: "the token is that of another peer", shell: "cp ../ns1/token ."},
	{
		name: "access-ignore-policy stays on", flags: "--access-ignore-policy",
		finding: "settings-differ", words: words("ns3", "accessIgnorePolicy=true"), doctorAt: everyPeer,
	},
	{
		name: "on-no-leader differs", flags: "--on-no-leader=refuse",
		finding: "settings-differ", words: words("ns3", "onNoLeader=refuse"),
	},
	{
		name: "raft-profile differs", flags: "--raft-profile=wan",
		finding: "settings-differ", words: words("ns3", "raftProfile=wan"),
	},
	{
		name: "changes-from has a typo", flags: "--changes-from=239.0.0.0/8", out: "ns3",
		finding: "settings-differ", words: words("ns3", "changesFrom=239.0.0.0/8"),
	},
	{
		name: "bootstrap-expect is 0 at the lowest address", when: atBootstrap, on: "ns1", flags: "--bootstrap-expect=0",
		out: everyPeer, finding: "bootstrap-blocked", words: words("$ns1:9875", "--bootstrap-expect 0"),
	},
	{
		name: "bootstrap-expect is 1 at the bootstrap", when: atBootstrap, flags: "--bootstrap-expect=1",
		out: everyPeer, refused: words("--bootstrap-expect"),
	},
	{
		name: "bootstrap flags are missing at the bootstrap", when: atBootstrap, without: "--bootstrap-expect --join",
		flags: "--peer-listen=0.0.0.0:9875", out: everyPeer, undo: "rm -r data",
		finding: "bootstrap-blocked", words: words("$ns3:9875", "--bootstrap-expect"),
	},
	{
		name: "bootstrap flags are missing at a join", when: atJoin, without: "--bootstrap-expect --join",
		flags: "--peer-listen=0.0.0.0:9875", undo: "rm -r data", joinRefused: words("--bootstrap-expect 0"),
	},
	{name: "bootstrap-expect is 3 at a join", when: atJoin, flags: "--bootstrap-expect=3"},
	{name: "join has a typo", flags: "--join=239.0.0.1:9875,$ns2:9875,$ns3:9875"},
	{
		name: "join has a typo at the bootstrap", when: atBootstrap, flags: "--join=239.0.0.1:9875,$ns2:9875,$ns3:9875",
		out: everyPeer, finding: "bootstrap-blocked", words: words("$ns3:9875", "same --join list"),
	},
	{name: "join lists staging", flags: "--join=$spare:9875,$ns2:9875,$ns3:9875", change: startStaging},
}
