package settings

// Meaning says what a setting does. It is "" for settings without effect, and for those that a flag describes.
func (k Key) Meaning() string { return meanings[k.Name] }

var meanings = map[string]string{
	KVConfigPath:                        "the Apache name server's KV file, which a new cluster imports once",
	ConfigStorePath:                     "the file into which changed settings are saved; with `-c`, always that file",
	ConfigBlackList:                     "further settings that nobody may change while the server runs",
	"orderMessageEnable":                "routes contain the configuration of ordered topics",
	"returnOrderTopicConfigToBroker":    "the answer to a registration contains the configuration of all ordered topics",
	ScanInterval:                        "milliseconds between two searches for brokers whose timeout has passed",
	"supportActingMaster":               "in routes, a slave stands in for a missing master, so that consumers can go on",
	"enableAllTopicList":                "tools may ask for the list of all topics",
	"enableTopicList":                   "tools may ask for the topics of a cluster, and for unit topics",
	"notifyMinBrokerIdChanged":          "the brokers of a group are told when its smallest broker ID changes",
	EnableController:                    "the peers elect the masters of brokers, see [controller](controller.md)",
	ControllerPeers:                     "`ID-HOST:PORT` of Apache's controllers. A peer also listens at the port of its own entry",
	ControllerSelf:                      "the ID of this peer in `controllerDLegerPeers`",
	ElectUncleanMaster:                  "the controller may elect a broker that lacks acknowledged messages",
	NeedWaitForService:                  "after its start, a peer answers \"not ready\" for unknown topics",
	WaitSecondsForService:               "seconds for which `needWaitForService` applies",
	"deleteTopicWithBrokerRegistration": "a registration removes the topics that the broker no longer has",
	BindAddress:                         "host of the client port, unless `listen` is set",
	ListenPort:                          "the client port, unless `listen` is set",
	MaxIdleSeconds:                      "seconds after which an idle connection is closed; brokers can be idle for 60",
	HighWaterMark:                       "bytes of unsent answers at which the server stops reading from a connection; less than 4 MiB counts as 4 MiB",
	ShutdownGracefully:                  "a stopping peer waits for its clients to leave",
	ShutdownWaitSeconds:                 "seconds for which `enableShutdownGracefully` waits",
	MaxTableBytes:                       "memory for topics, brokers and KV entries, see [limits](limits.md)",
	"maxTopicsPerRegistration":          "topics in one registration of a broker",
	"maxHistoryBytes":                   "size of the [history of changes](history.md)",
	"historyAddressDays":                "days for which the history keeps the addresses of those who made a change",
	AskSilentAfter:                      "shortest silence after which a peer asks an overdue broker whether it is alive, in milliseconds; 0 turns this off. A pause of a broker can cost a rebalance",

	TLSServerMode:       "TLS on the client port: `disabled`, `permissive` or `enforcing`",
	TLSConfigFile:       "a further property file with TLS settings, which take precedence",
	TLSTestMode:         "the client port shows a self-signed certificate",
	TLSEnable:           "connections to brokers use TLS",
	TLSServerCert:       "certificate of the client port",
	TLSServerKey:        "key of `tls.server.certPath`",
	TLSServerPassword:   "password of `tls.server.keyPath`",
	TLSServerClientAuth: "whether TLS clients must show a certificate: `none`, `optional` or `require`",
	TLSServerVerify:     "certificates of clients are verified",
	TLSServerTrust:      "authorities for the certificates of clients",
	TLSClientCert:       "certificate that the server shows to brokers",
	TLSClientKey:        "key of `tls.client.certPath`",
	TLSClientPassword:   "password of `tls.client.keyPath`",
	TLSClientVerify:     "certificates of brokers are verified",
	TLSClientTrust:      "authorities for the certificates of brokers",
	TLSProtocols:        "allowed versions, such as `TLSv1.2,TLSv1.3`",
	TLSCiphers:          "allowed cipher suites",
}

// derivedDefaults describes the defaults that Key.Default leaves empty, because other code supplies them.
var derivedDefaults = map[string]string{
	KVConfigPath: "~/namesrv/kvConfig.json", ConfigStorePath: "~/namesrv/namesrv.properties",
	TLSServerMode: "permissive", TLSConfigFile: "/etc/rocketmq/tls.properties", TLSTestMode: "true", TLSEnable: "false",
	TLSServerClientAuth: "none", TLSServerVerify: "false", TLSClientVerify: "false",
}

// DefaultText describes the default of a setting that is no flag.
func (k Key) DefaultText() string { return k.Default + derivedDefaults[k.Name] }
