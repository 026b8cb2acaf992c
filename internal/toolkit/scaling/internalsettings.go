package scaling

import (
	"regexp"
	"slices"
	"strings"
)

// isInternal reports whether a setting is known not to concern clients, other than through the broker's performance.
func isInternal(name string) bool {
	_, concernsClients := clientSettings[name]
	return !concernsClients && (internalPattern.MatchString(name) || slices.Contains(internalSettings, name))
}

// internalPattern matches whole families of settings, so that it also covers those of later releases.
var internalPattern = regexp.MustCompile(strings.Join([]string{
	// Threads, queues and buffers.
	`Thread(s|Num|Nums|PoolNums)$|PoolSize$|QueueCapacity$|^waitTimeMillsIn`,
	`Semaphore|Socket|WaterMark$|ByteBuf|[cC]ache`,
	// Paths and ports.
	`[sS]torePath|ConfigPath$|Port$`,
	// Files and disks.
	`[mM]appe[dr]File|Swap|^flush|^commit|^disk|^compaction|^combineCQ|[rR]ocksdb|Recover|^recover|^correct`,
	// Replication, name servers and controllers.
	`^ha[A-Z]|^dLeger|[nN]ame[sS](rv|erver)|[cC]ontroller(Addr|HeartBeat|Metadata)`,
	// Monitoring.
	`[mM]etric|Stats?([A-Z]|$)|^commercial|^liteLag|^print|(Pop|Service|RocksDB)Log$`,
}, "|"))

var internalSettings = slices.Concat(
	// Identity. The command checks the cluster, the permission and the users separately.
	strings.Fields(`
		bindAddress brokerClusterName brokerIP1 brokerIP2 brokerId brokerName brokerPermission clusterName configName
		initAuthenticationUser innerClientAuthenticationCredentials isBrokerContainer isInBrokerContainer
		migrateAuthFromV1Enabled rmqAddressServerDomain rmqAddressServerSubGroup rocketmqHome`),
	// Connections to other servers.
	strings.Fields(`
		asyncLearner asyncSendEnable brokerElectionPriority brokerHeartbeatInterval brokerNotActiveTimeoutMillis
		channelNotActiveInterval checkSyncStateSetPeriod cleanOfflineBrokerInterval clientChannelMaxIdleTimeSeconds
		compressedRegister connectTimeoutMillis consumerOffsetUpdateVersionStep delayOffsetUpdateVersionStep
		enableBatchPush enableReconnectForGoAway enableSingleTopicRegister enableSplitMetadata enableSplitRegistration
		enableTransparentRetry forceRegister forwardTimeout isEnableBatchPush maxChecksumRange maxHaTransferByteInSecond
		maxReconnectIntervalTimeSeconds maxSlaveResendLength preferredLeaderId registerBrokerTimeoutMills
		sendHeartbeatTimeoutMillis skipPreOnline slaveTimeout socksProxyConfig splitMetadataSize splitRegistrationSize
		syncBrokerMemberGroupPeriod syncBrokerMetadataPeriod syncFromLastFile syncMasterFlushOffsetWhenStartup useTLS`),
	// Tuning of POP, lite topics, transactions, timers and filters.
	strings.Fields(`
		enableCalcFilterBitMap enableNotifyBeforePopCalculateLag enablePopBatchAck expectConsumerNumUseFilter
		filterDataCleanTimeSpan filterServerNums liteEventCheckInterval liteEventFullDispatchDelayTime
		liteEventFullDispatchDelayTimeForWildcardGroup liteSubscriptionCheckInterval liteTtlCheckInterval maxDelayTime
		maxErrorRateOfBloomFilter maxMessageFilterNumForNotification popCkMaxBufferSize popCkOffsetMaxQueueSize
		popCkStayBufferTime popCkStayBufferTimeOut popLongPollingForceNotifyInterval popOrderLockTimerTickMs
		popOrderLockTimerTicksPerWheel popPollingMapExpireTimeSeconds popPollingMapSize popReviveConcurrency
		popReviveMaxReturnSizePerRead reviveAckWaitMs reviveInterval reviveMaxSlow reviveQueueNum reviveScanTime
		scheduleAsyncDeliverMaxPendingLimit scheduleAsyncDeliverMaxResendNum2Blocked timerColdDataCheckIntervalMs
		timerEnableDisruptor timerFlushIntervalMs timerInterceptDelayLevel timerProgressLogIntervalMs
		timerRocksDBRollIntervalHours timerRocksDBRollMaxTps timerRocksDBRollRangeHours timerRocksDBTimeExpiredMaxTps
		timerRollWindowSlot timerWarmEnable timerWheelSnapshotFlush timerWheelSnapshotIntervalMs
		transactionOpBatchInterval transactionOpMsgMaxSize`),
	// Administration, and tuning of the server and the store.
	strings.Fields(`
		accessMessageInMemoryHotRatio accessMessageInMemoryMaxRatio batchDeleteSubscriptionGroupMaxRate
		batchDeleteTopicMaxRate batchWriteKvCqSize bitMapLengthConsumeQueueExt
		bottomMostCompressionTypeForConsumeQueueStore brokerFastFailureEnable cgColdReadThreshold cleanResourceInterval
		cleanRocksDBDirtyCQIntervalMin coldCtrStrategyEnable coldDataScanEnable combineAssignOffsetCQType
		configBlackList configManagerVersion dataReadAheadEnable debugLockEnable deleteCommitLogFilesInterval
		deleteConsumeQueueFilesInterval deleteFileBatchMax deleteWhen destroyMapedFileIntervalForcibly
		disableCallbackExecutor disableNettyWorkerGroup dispatchFromSenderThread enableAsyncReput
		enableBuildConsumeQueueConcurrently enableConsumeQueueExt enableFastChannelEventProcess
		enableRunningFlagsInFlush enableShutdownGracefully estimateAccumulation fastFailIfNoBufferInStorePool
		globalColdReadThreshold highSpeedMode isolateLogEnable logicalDiskSpaceCleanForciblyThreshold
		maxAsyncPutMessageRequests maxBatchDeleteFilesNum maxCheckMessageReuseBufferSize maxConsumeQueueScan
		maxHashSlotNum maxIndexNum maxOffsetMapSize maxTopicLength memTableFlushInterval memTableFlushIntervalMs
		messageIndexSafe persistConsumerOffsetIncrementally putConsumeQueueDataByFileChannel putMessageTimeout
		putMsgIndexHightWater realTimePersistRocksDBConfig recheckReputOffsetFromCq redeleteHangedFileInterval
		replicasPerDiskPartition sampleCountThreshold sampleSteps serverNettyWorkerGroupEnable shutdownWaitTimeSeconds
		spinLockCollisionRetreatOptimalDegree statRocksDBCQIntervalSec storeType syncFlushTimeout topicQueueLockNum
		transferMsgByHeap travelCqFileNumWhenGetMessage useABSLock useEpollNativeSelector usePIDColdCtrStrategy
		useReentrantLockWhenPutMessage useSingleRocksDBForAllConfigs useStaticSubscription
		validateSystemTopicWhenUpdateTopic wakeCommitWhenPutMessage wakeFlushWhenPutMessage warmMapedFileEnable
		writeWithoutMmap`),
)
