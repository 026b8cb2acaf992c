package settings

import (
	"math"
	"slices"
)

// Kind is the type of a setting's value.
type Kind int

// Types of values that settings can have.
const (
	Text Kind = iota
	Int       // 32-bit integer
	Long      // 64-bit integer
	Bool
)

// Key describes a setting.
type Key struct {
	Name    string
	Kind    Kind
	Default string // default value; "" if there is none, or if Load derives it from the machine
	Live    bool   // whether the setting can change without a restart
	Cluster bool   // whether all peers of the cluster share one replicated value
	Own     bool   // whether the Apache name server does not read the setting from its property file
	Secret  bool   // whether the value is never shown
	Extra   bool   // true for settings that can be changed with "namesrv config set", but not over the client port

	min, max int64 // allowed range of an Int or Long, inclusive
}

// Names of settings of the Apache name server.
const (
	RocketMQHome          = "rocketmqHome"
	KVConfigPath          = "kvConfigPath"
	ConfigStorePath       = "configStorePath"
	ConfigBlackList       = "configBlackList"
	ClusterTest           = "clusterTest"
	EnableController      = "enableControllerInNamesrv"
	ScanInterval          = "scanNotActiveBrokerInterval" // in milliseconds
	NeedWaitForService    = "needWaitForService"
	WaitSecondsForService = "waitSecondsForService"
	BindAddress           = "bindAddress"
	ListenPort            = "listenPort"
	MaxIdleSeconds        = "serverChannelMaxIdleTimeSeconds"
	HighWaterMark         = "writeBufferHighWaterMark"
	LowWaterMark          = "writeBufferLowWaterMark"
	ShutdownGracefully    = "enableShutdownGracefully"
	ShutdownWaitSeconds   = "shutdownWaitTimeSeconds"
	ElectUncleanMaster    = "enableElectUncleanMaster"
)

// Names of settings that are also flags of "namesrv server". For example, peerListen is the flag --peer-listen.
const (
	NodeID          = "nodeId"
	DataDir         = "dataDir"
	Advertise       = "advertise"
	PeerListen      = "peerListen"
	PeerAdvertise   = "peerAdvertise"
	AdminListen     = "adminListen"
	ControlListen   = "controllerListen"
	BootstrapExpect = "bootstrapExpect"
	Join            = "join"
	PeerSecretFile  = "peerSecretFile"
	TrustedNetwork  = "peerNetworkTrusted"
	PeerCA          = "peerCa"
	PeerCert        = "peerCert"
	PeerKey         = "peerKey"
	AdminCert       = "adminCert"
	AdminKey        = "adminKey"
	AdminTokenFile  = "adminTokenFile"
	LogLevel        = "logLevel"
	LogJSON         = "logJson"
	RaftProfile     = "raftProfile"
	ReadConsistency = "readConsistency"
	OnNoLeader      = "onNoLeader"
	MaxConnections  = "maxConnections"
	ChangesFrom     = "changesFrom"
	AccessKeys      = "accessKeysFile"
	AccessPolicy    = "accessPolicyFile"
	AccessIgnore    = "accessIgnorePolicy"
)

// Names of the TLS settings. In the Apache name server they are JVM system properties (TlsSystemConfig), but here the
// property file accepts them too. Names with "server" are for the client port, names with "client" for connections to
// brokers. Package server interprets the values.
const (
	TLSServerMode       = "tls.server.mode"
	TLSConfigFile       = "tls.config.file"
	TLSTestMode         = "tls.test.mode.enable"
	TLSEnable           = "tls.enable"
	TLSServerKey        = "tls.server.keyPath"
	TLSServerPassword   = "tls.server.keyPassword"
	TLSServerCert       = "tls.server.certPath"
	TLSServerClientAuth = "tls.server.need.client.auth"
	TLSServerVerify     = "tls.server.authClient"
	TLSServerTrust      = "tls.server.trustCertPath"
	TLSClientKey        = "tls.client.keyPath"
	TLSClientPassword   = "tls.client.keyPassword"
	TLSClientCert       = "tls.client.certPath"
	TLSClientVerify     = "tls.client.authServer"
	TLSClientTrust      = "tls.client.trustCertPath"
)

// Ranges for numeric settings, which the Apache name server does not check. Anyone who can connect to the client port
// can change settings. No value, whether malicious or mistyped, may exhaust the machine, disconnect live brokers, or
// keep a server from responding or stopping.
const (
	maxThreads = 10_000
	maxQueue   = 1_000_000
	maxText    = 4096 // maximum length of a text in bytes, as for a path

	// minIdle is the minimum idle timeout of a connection in seconds. Up to 60 s can pass between two registrations of
	// a broker, and its connection must stay open during this time. The other 30 s are for slow responses.
	minIdle = 90
	maxIdle = 3600 // maximum idle timeout of a connection in seconds; a dead connection occupies a file descriptor for this long

	maxUnsent = 64 << 20 // maximum limit for the unsent answers of one connection in bytes

	minScan = 100            // minimum time between two scans for expired brokers in milliseconds; each scan checks every broker
	maxScan = 10 * 60 * 1000 // maximum time between two scans for expired brokers in milliseconds

	maxWait = 3600 // maximum time in seconds for which a started server waits for brokers to register
	maxStop = 300  // maximum time in seconds for which a stopping server waits for clients to leave; process supervisors kill it earlier
)

// table contains every known setting, and byName contains the same settings by name. Neither variable is ever modified.
var (
	table  = slices.Concat(namesrvKeys(), nettyServerKeys(), controllerKeys(), limitKeys(), ownKeys())
	byName = index(table)
)

// namesrvKeys returns the settings of the Apache name server's class NamesrvConfig, version 5.x. Those for thread pools
// are checked and shown, but have no effect.
func namesrvKeys() []Key {
	return []Key{
		text(RocketMQHome, ""),
		text(KVConfigPath, ""),
		text(ConfigStorePath, ""),
		text("productEnvName", "center"),
		boolean(ClusterTest, "false"),
		shared(boolean("orderMessageEnable", "false")),
		shared(boolean("returnOrderTopicConfigToBroker", "true")),
		number("clientRequestThreadPoolNums", "8", 1, maxThreads),
		number("clientRequestThreadPoolQueueCapacity", "50000", 1, maxQueue),
		number("defaultThreadPoolNums", "16", 1, maxThreads),
		number("defaultThreadPoolQueueCapacity", "10000", 1, maxQueue),
		long(ScanInterval, "5000", minScan, maxScan),
		number("unRegisterBrokerQueueCapacity", "3000", 1, maxQueue),
		shared(boolean("supportActingMaster", "false")),
		shared(boolean("enableAllTopicList", "true")),
		shared(boolean("enableTopicList", "true")),
		shared(boolean("notifyMinBrokerIdChanged", "false")),
		extra(shared(boolean(EnableController, "false"))),
		live(boolean(NeedWaitForService, "false")),
		live(number(WaitSecondsForService, "45", 0, maxWait)),
		shared(boolean("deleteTopicWithBrokerRegistration", "false")),
		text(ConfigBlackList, "configBlackList;configStorePath;kvConfigPath"),
	}
}

// nettyServerKeys returns the settings of the Apache name server's class NettyServerConfig, version 5.x. Settings for
// internals of the Netty library are checked and shown, but have no effect.
func nettyServerKeys() []Key {
	return []Key{
		text(BindAddress, "0.0.0.0"),
		number(ListenPort, "9876", 0, math.MaxUint16),
		number("serverWorkerThreads", "8", 1, maxThreads),
		number("serverCallbackExecutorThreads", "0", 0, maxThreads),
		number("serverSelectorThreads", "3", 0, maxThreads),
		number("serverOnewaySemaphoreValue", "256", 1, maxQueue),
		number("serverAsyncSemaphoreValue", "64", 1, maxQueue),
		live(number(MaxIdleSeconds, "120", minIdle, maxIdle)),
		number("serverSocketSndBufSize", "0", 0, math.MaxInt32),
		number("serverSocketRcvBufSize", "0", 0, math.MaxInt32),
		number(HighWaterMark, "0", 0, maxUnsent),
		number(LowWaterMark, "0", 0, math.MaxInt32),
		number("serverSocketBacklog", "1024", 1, math.MaxUint16),
		boolean("serverNettyWorkerGroupEnable", "true"),
		boolean("serverPooledByteBufAllocatorEnable", "true"),
		boolean("useEpollNativeSelector", "false"),
		boolean(ShutdownGracefully, "false"),
		number(ShutdownWaitSeconds, "30", 0, maxStop),
	}
}

// controllerKeys returns the settings of the Apache controller (ControllerConfig) that have an effect here.
func controllerKeys() []Key {
	return []Key{extra(shared(boolean(ElectUncleanMaster, "false")))}
}

// MaxTableBytes is the name of the setting that limits the memory of the tables.
const MaxTableBytes = "maxTableBytes"

// A new cluster stores newTableBytes as maxTableBytes with its first command. Clusters of earlier releases have stored
// nothing, and keep the value of fsm.DefaultOptions, which must never change.
const (
	newTableBytes    = "314572800" // 300 MiB: KV has room beside 300 brokers with 10,000 topics each, and two copies fit into 800 MiB
	formerTableBytes = "268435456"
)

// limitKeys returns the settings that limit the size of the replicated data. Apart from maxTableBytes, the defaults must
// equal those of fsm.DefaultOptions. The smallest allowed values of maxTableBytes and maxTopicsPerRegistration leave enough room for
// one ordinary broker. The maximum of 500,000 topics keeps a registration within the memory limit of the client port.
func limitKeys() []Key {
	return []Key{
		extra(shared(long(MaxTableBytes, newTableBytes, 1<<20, 1<<40))),
		extra(shared(long("maxTopicsPerRegistration", "100000", 1000, 500_000))),
		extra(shared(long("maxHistoryBytes", "16777216", 1, 1<<30))),
		extra(shared(long("historyAddressDays", "30", 1, 3650))),
	}
}

// ownKeys returns the settings that are also flags of "namesrv server", and the TLS settings. They are shown only if they have a value,
// and requests cannot change them. All have the type text, because the code that uses them checks the values.
func ownKeys() []Key {
	names := []string{NodeID, DataDir, Advertise, PeerListen, PeerAdvertise, AdminListen, ControlListen, BootstrapExpect, Join, PeerCA,
		PeerCert, PeerKey, AdminCert, AdminKey, AdminTokenFile, LogLevel, LogJSON, RaftProfile, ReadConsistency, OnNoLeader, ChangesFrom,
		PeerSecretFile, TrustedNetwork, AccessKeys, AccessPolicy, AccessIgnore, MaxConnections,
		TLSServerMode, TLSConfigFile, TLSTestMode, TLSEnable, TLSServerKey, TLSServerPassword, TLSServerCert, TLSServerClientAuth,
		TLSServerVerify, TLSServerTrust, TLSClientKey, TLSClientPassword, TLSClientCert, TLSClientVerify, TLSClientTrust}
	keys := make([]Key, 0, len(names))
	for _, name := range names {
		secret := name == TLSServerPassword || name == TLSClientPassword
		keys = append(keys, Key{Name: name, Kind: Text, Own: true, Secret: secret})
	}
	return keys
}

func text(name, def string) Key    { return Key{Name: name, Kind: Text, Default: def} }
func boolean(name, def string) Key { return Key{Name: name, Kind: Bool, Default: def} }

func number(name, def string, least, most int64) Key {
	return Key{Name: name, Kind: Int, Default: def, min: least, max: most}
}

func long(name, def string, least, most int64) Key {
	return Key{Name: name, Kind: Long, Default: def, min: least, max: most}
}

func live(k Key) Key {
	k.Live = true
	return k
}

// shared marks a setting as replicated, which means that all peers of the cluster share its value. Settings that affect
// responses must be shared, because all peers must respond alike. A shared setting can change without a restart.
func shared(k Key) Key {
	k.Cluster, k.Live = true, true
	return k
}

func extra(k Key) Key {
	k.Extra = true
	return k
}

func index(keys []Key) map[string]Key {
	named := make(map[string]Key, len(keys))
	for _, k := range keys {
		named[k.Name] = k
	}
	return named
}

// Lookup returns the description of the setting with the given name. The second result is false if there is no such
// setting.
func Lookup(name string) (Key, bool) {
	k, ok := byName[name]
	return k, ok
}
