//go:build system || long

package slips

var directorySlips = []slip{
	{name: "a clone is retried", quick: true, shell: "cp -a data ../spare/", then: retryClone},
	{
		name: "a grown single server is reverted", when: afterGrowth, on: "ns1",
		shell: "mv data data.saved; mv data.single data", then: awaitLeaderOrReport,
	},
	{name: "bootstrap flags are removed", without: "--bootstrap-expect --join"},
	{name: "bootstrap flags are removed on all peers", quick: true, on: everyPeer, without: "--bootstrap-expect --join"},
	{
		name:    "the settings file is lost",
		without: "--node-id --advertise --peer-advertise --peer-secret-file --bootstrap-expect --join",
		refused: words("settings are those of a single server", "--peer-secret-file"),
	},
	{
		name: "node-id is that of another peer", flags: "--node-id=ns1",
		refused: words("belongs to another node", "--node-id"),
	},
	{
		name: "node-id is that of another peer at the bootstrap", when: atBootstrap, flags: "--node-id=ns1", out: everyPeer,
		finding: "bootstrap-blocked", words: words("unique --node-id"),
	},
	{
		name: "node-id is that of another peer at a join", when: atJoin, flags: "--node-id=ns1",
		joinRefused: words("--node-id"),
	},
	{
		name: "the host name is that of another peer at the bootstrap", when: atBootstrap, without: "--node-id",
		change: func(s *site) { s.ns3.hostName = "ns1" }, out: everyPeer,
		finding: "bootstrap-blocked", words: words("unique --node-id"),
	},
	{
		name: "data-dir has a typo", flags: "--data-dir=dada", out: "ns3",
		finding: "member-down", words: words("ns3", "empty data directory"),
	},
	{
		name: "the data directory is that of another peer", shell: "mv data data.saved; cp -a ../ns1/data .",
		without: "--node-id", undo: restoreData, refused: words("copy"),
	},
	{
		name: "identity.json is missing", shell: saveData + "rm data/identity.json", undo: restoreData,
		refused: words("identity.json"),
	},
	{
		name: "identity.json is that of another peer", shell: saveData + "cp ../ns1/data/identity.json data/",
		undo: restoreData, refused: words("belongs to another node"),
	},
	{
		name: "raft.db is missing", shell: saveData + "rm data/raft.db", undo: restoreData,
		refused: words("the Raft log in data is missing"),
	},
	{
		name: "raft.db is that of another peer", shell: saveData + "cp ../ns1/data/raft.db data/", undo: restoreData,
	},
}
