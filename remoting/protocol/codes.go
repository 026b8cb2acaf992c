package protocol

import "strconv"

// Code is a request code or a response code. Both use the same field of the header.
type Code int32

// Request codes, with the values of RocketMQ's RequestCode.
const (
	PutKVConfig                  Code = 100
	GetKVConfig                  Code = 101
	DeleteKVConfig               Code = 102
	RegisterBroker               Code = 103
	UnregisterBroker             Code = 104
	GetRouteInfoByTopic          Code = 105
	GetBrokerClusterInfo         Code = 106
	WipeWritePermOfBroker        Code = 205
	GetAllTopicList              Code = 206
	DeleteTopicInNamesrv         Code = 216
	RegisterTopicInNamesrv       Code = 217
	GetKVListByNamespace         Code = 219
	GetTopicsByCluster           Code = 224
	GetSystemTopicList           Code = 304
	GetUnitTopicList             Code = 311
	GetHasUnitSubTopicList       Code = 312
	GetHasUnitSubUnunitTopicList Code = 313
	UpdateNamesrvConfig          Code = 318
	GetNamesrvConfig             Code = 319
	QueryDataVersion             Code = 322
	AddWritePermOfBroker         Code = 327
	GetBrokerMemberGroup         Code = 901
	BrokerHeartbeat              Code = 904
	NotifyMinBrokerIDChange      Code = 905
)

// Codes of requests that brokers answer, but name servers do not. UpdateAndCreateTopic has the same number as the
// response code TopicNotExist, so Code.String returns "TOPIC_NOT_EXIST" for both.
const (
	UpdateAndCreateTopic     Code = 17
	UpdateAndCreateTopicList Code = 18 // since 5.3.0
	GetBrokerConfig          Code = 26
	GetBrokerRuntimeInfo     Code = 28
	GetTopicStats            Code = 202
)

// Request codes of the controller, which elects the masters of broker groups.
const (
	AlterSyncStateSet       Code = 1001
	ElectMaster             Code = 1002
	ControllerRegister      Code = 1003
	GetReplicaInfo          Code = 1004
	GetControllerMetadata   Code = 1005
	GetSyncStateData        Code = 1006
	GetBrokerEpochCache     Code = 1007 // request that only brokers answer
	NotifyBrokerRoleChanged Code = 1008 // request that only brokers receive
	UpdateControllerConfig  Code = 1009
	GetControllerConfig     Code = 1010
	CleanBrokerData         Code = 1011
	GetNextBrokerID         Code = 1012
	ApplyBrokerID           Code = 1013
)

// Response codes, with the values of RocketMQ's ResponseCode and RemotingSysResponseCode.
const (
	Success                 Code = 0
	SystemError             Code = 1
	SystemBusy              Code = 2
	RequestCodeNotSupported Code = 3
	NoPermission            Code = 16
	TopicNotExist           Code = 17
	QueryNotFound           Code = 22
	GoAway                  Code = 1500
)

// Response codes of the controller. Brokers treat MasterStillExists as a success.
const (
	FencedMasterEpoch       Code = 2000
	FencedSyncEpoch         Code = 2001
	InvalidMaster           Code = 2002
	InvalidReplicas         Code = 2003
	MasterNotAvailable      Code = 2004
	BrokerNotAlive          Code = 2006
	BrokerMetadataNotExist  Code = 2008
	InvalidCleanRequest     Code = 2009
	BrokerNeedsRegistration Code = 2010
	MasterStillExists       Code = 2011
	ElectMasterFailed       Code = 2012
	AlterSyncStateSetFailed Code = 2013
	BrokerIDInvalid         Code = 2014
)

// String returns the name of the code in RocketMQ, or the number if this package does not know the name.
func (c Code) String() string {
	if name := codeNames[c]; name != "" {
		return name
	}
	return strconv.Itoa(int(c))
}

var codeNames = map[Code]string{
	PutKVConfig:                  "PUT_KV_CONFIG",
	GetKVConfig:                  "GET_KV_CONFIG",
	DeleteKVConfig:               "DELETE_KV_CONFIG",
	RegisterBroker:               "REGISTER_BROKER",
	UnregisterBroker:             "UNREGISTER_BROKER",
	GetRouteInfoByTopic:          "GET_ROUTEINFO_BY_TOPIC",
	GetBrokerClusterInfo:         "GET_BROKER_CLUSTER_INFO",
	WipeWritePermOfBroker:        "WIPE_WRITE_PERM_OF_BROKER",
	GetAllTopicList:              "GET_ALL_TOPIC_LIST_FROM_NAMESERVER",
	DeleteTopicInNamesrv:         "DELETE_TOPIC_IN_NAMESRV",
	RegisterTopicInNamesrv:       "REGISTER_TOPIC_IN_NAMESRV",
	GetKVListByNamespace:         "GET_KVLIST_BY_NAMESPACE",
	GetTopicsByCluster:           "GET_TOPICS_BY_CLUSTER",
	GetSystemTopicList:           "GET_SYSTEM_TOPIC_LIST_FROM_NS",
	GetUnitTopicList:             "GET_UNIT_TOPIC_LIST",
	GetHasUnitSubTopicList:       "GET_HAS_UNIT_SUB_TOPIC_LIST",
	GetHasUnitSubUnunitTopicList: "GET_HAS_UNIT_SUB_UNUNIT_TOPIC_LIST",
	UpdateNamesrvConfig:          "UPDATE_NAMESRV_CONFIG",
	GetNamesrvConfig:             "GET_NAMESRV_CONFIG",
	QueryDataVersion:             "QUERY_DATA_VERSION",
	AddWritePermOfBroker:         "ADD_WRITE_PERM_OF_BROKER",
	GetBrokerMemberGroup:         "GET_BROKER_MEMBER_GROUP",
	BrokerHeartbeat:              "BROKER_HEARTBEAT",
	NotifyMinBrokerIDChange:      "NOTIFY_MIN_BROKER_ID_CHANGE",
	AlterSyncStateSet:            "CONTROLLER_ALTER_SYNC_STATE_SET",
	ElectMaster:                  "CONTROLLER_ELECT_MASTER",
	ControllerRegister:           "CONTROLLER_REGISTER_BROKER",
	GetReplicaInfo:               "CONTROLLER_GET_REPLICA_INFO",
	GetControllerMetadata:        "CONTROLLER_GET_METADATA_INFO",
	GetSyncStateData:             "CONTROLLER_GET_SYNC_STATE_DATA",
	GetBrokerEpochCache:          "GET_BROKER_EPOCH_CACHE",
	NotifyBrokerRoleChanged:      "NOTIFY_BROKER_ROLE_CHANGED",
	UpdateControllerConfig:       "UPDATE_CONTROLLER_CONFIG",
	GetControllerConfig:          "GET_CONTROLLER_CONFIG",
	CleanBrokerData:              "CLEAN_BROKER_DATA",
	GetNextBrokerID:              "CONTROLLER_GET_NEXT_BROKER_ID",
	ApplyBrokerID:                "CONTROLLER_APPLY_BROKER_ID",
	Success:                      "SUCCESS",
	SystemError:                  "SYSTEM_ERROR",
	SystemBusy:                   "SYSTEM_BUSY",
	RequestCodeNotSupported:      "REQUEST_CODE_NOT_SUPPORTED",
	NoPermission:                 "NO_PERMISSION",
	TopicNotExist:                "TOPIC_NOT_EXIST",
	QueryNotFound:                "QUERY_NOT_FOUND",
	GoAway:                       "GO_AWAY",
}
