package settings

// ignored contains settings of the Apache name server that have no effect here (from NettyClientConfig,
// ControllerConfig and JraftConfig). Property files may contain them, so that users can keep the file of their Apache name server.
var ignored = []string{
	"channelNotActiveInterval", "clientAsyncSemaphoreValue", "clientCallbackExecutorThreads", "clientChannelMaxIdleTimeSeconds",
	"clientCloseSocketIfTimeout", "clientOnewaySemaphoreValue", "clientPooledByteBufAllocatorEnable", "clientSocketRcvBufSize",
	"clientSocketSndBufSize", "clientWorkerThreads", "connectTimeoutMillis", "disableCallbackExecutor", "disableNettyWorkerGroup",
	"enableReconnectForGoAway", "enableTransparentRetry", "maxReconnectIntervalTimeSeconds", "scanAvailableNameSrv", "socksProxyConfig", "useTLS",

	"controllerDLegerGroup", "controllerRequestThreadPoolQueueCapacity",
	"controllerThreadPoolNums", "controllerType", "electMasterMaxRetryCount",
	"isProcessReadEvent", "jraftConfig", "mappedFileSize", "metricGrpcExporterIntervalInMills", "metricGrpcExporterTimeOutInMills",
	"metricLoggingExporterIntervalInMills", "metricsExporterType", "metricsGrpcExporterHeader", "metricsGrpcExporterTarget",
	"metricsInDelta", "metricsLabel", "metricsPromExporterHost", "metricsPromExporterPort", "notifyBrokerRoleChanged",
	"processReadEvent", "scanInactiveMasterInterval",

	"isScanAvailableNameSrv", "jRaftControllerRPCAddr", "jRaftElectionTimeoutMs", "jRaftGroupId", "jRaftInitConf", "jRaftScanWaitTimeoutMs",
	"jRaftServerId", "jRaftSnapshotIntervalSecs",
}

func foreignKeys() (keys []Key) {
	for _, name := range ignored {
		keys = append(keys, Key{Name: name, NoEffect: true, Foreign: true})
	}
	return keys
}
