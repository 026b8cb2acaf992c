//go:build system || long

package clients

import (
	"time"
)

// tool is a command of mqadmin that uses a name server. Words in braces are placeholders, see prepareTools. Each
// command runs twice: with the Apache name server and with the tested cluster. Some commands create something, such as
// a topic, that would change the output of the second run. They contain the placeholder {side}, which stands for a
// different word in each run.
type tool struct {
	line string
	// Whether mqadmin sends this command to every name server in its list. If so, the test gives mqadmin the addresses
	// of all peers, as an administrator would.
	all    bool
	output source
	limit  time.Duration // when to interrupt a command that never ends by itself
}

// source says where the output of a command comes from, which determines how the test compares it.
type source int

const (
	// fixed output depends only on the name server and on earlier commands. It must match on the first attempt.
	fixed source = iota
	// stored output is data that the broker has stored. It must match in full. However, these commands report a failed
	// request to the broker as an empty result, so the test repeats them if the outputs differ.
	stored
	// live output is the state of the broker at one moment: counters, rates, and lines that come and go. The test
	// compares only errors and the names that mqadmin got from the name server, and repeats the command if they differ.
	live
)

// tools lists all commands of mqadmin 5.5.1 that use a name server. The order matters, because some commands need the
// result of an earlier one. All other mqadmin commands talk directly to a broker, a container or a controller.
var tools = []tool{
	// mqadmin commands for the settings and the key-value entries of the name server itself.
	{line: "updateKvConfig -s tools -k key -v value", all: true},
	{line: "deleteKvConfig -s tools -k key", all: true},
	{line: "deleteKvConfig -s tools -k no-such-key", all: true},
	{line: "updateOrderConf -t {topic} -m put -v {broker}:4", all: true},
	{line: "updateOrderConf -t {topic} -m get"},
	{line: "updateOrderConf -t {topic} -m delete", all: true},
	{line: "updateOrderConf -t {topic} -m get"},
	{line: "updateNamesrvConfig -k waitSecondsForService -v 44", all: true},
	{line: "updateNamesrvConfig -k kvConfigPath -v /tmp/other", all: true},
	{line: "getNamesrvConfig"},

	// mqadmin commands for topics.
	{line: "updateTopic -c {cluster} -t by-cluster-{side} -r 4 -w 4"},
	{line: "updateTopic -b {addr} -t by-broker-{side} -r 4 -w 4"},
	{line: "updateTopic -c {cluster} -t ordered -r 4 -w 4 -o true"},
	{line: "updateTopic -b {addr} -t ordered -r 4 -w 4 -o true"},
	{line: "updateTopic -c no-such-cluster -t lost"},
	{line: "updateTopicList -c {cluster} -f {files}/topics.json"},
	{line: "updateTopicPerm -c {cluster} -t by-cluster-{side} -p 4"},
	{line: "updateTopicPerm -b {addr} -t by-broker-{side} -p 4"},
	{line: "updateTopicPerm -c {cluster} -t no-such-topic -p 4"},
	{line: "updateStaticTopic -c {cluster} -t static-{side} -qn 4"},
	{line: "remappingStaticTopic -c {cluster} -t static-{side}"},
	{line: "topicList"},
	{line: "topicList -c", output: stored},
	{line: "topicRoute -t {topic}"},
	{line: "topicRoute -t {topic} -l"},
	{line: "topicRoute -t ordered"},
	{line: "topicRoute -t no-such-topic"},
	{line: "topicStatus -t {topic}", output: live},
	{line: "topicStatus -t {topic} -c {cluster}", output: live},
	{line: "topicClusterList -t {topic}"},
	{line: "topicClusterList -t no-such-topic"},
	{line: "allocateMQ -t {topic} -i 10.0.0.1,10.0.0.2"},
	{line: "queryCq -t {topic} -q 0 -i 0 -c 2", output: live},
	{line: "statsAll", output: live},
	{line: "statsAll -a", output: live},
	{line: "statsAll -t {topic}", output: live},

	// mqadmin commands for brokers and clusters.
	{line: "clusterList", output: live},
	{line: "clusterList -m", output: live},
	{line: "clusterList -c {cluster}", output: live},
	{line: "clusterRT -c {cluster} -a 3 -i 3600", output: live, limit: 6 * time.Second},
	{line: "wipeWritePerm -b {broker}", all: true},
	{line: "topicRoute -t {topic}"},
	{line: "addWritePerm -b {broker}", all: true},
	{line: "topicRoute -t {topic}"},
	{line: "wipeWritePerm -b no-such-broker", all: true},
	{line: "brokerStatus -c {cluster}", output: live},
	{line: "getBrokerConfig -c {cluster}"},
	{line: "updateBrokerConfig -c {cluster} -k flushDelayOffsetInterval -v 10000"},
	{line: "getBrokerEpoch -c {cluster}"},
	{line: "haStatus -c {cluster}", output: live},
	{line: "getSyncStateSet -a 127.0.0.1:1 -c {cluster}"},
	{line: "getColdDataFlowCtrInfo -c {cluster}", output: stored},
	{line: "updateColdDataFlowCtrGroupConfig -c {cluster} -g {consumers} -v 1000"},
	{line: "removeColdDataFlowCtrGroupConfig -c {cluster} -g {consumers}"},
	{line: "setCommitLogReadAheadMode -c {cluster} -m 0"},
	{line: "cleanExpiredCQ -c {cluster}"},
	{line: "cleanUnusedTopic -c {cluster}"},
	{line: "deleteExpiredCommitLog -c {cluster}"},
	{line: "checkRocksdbCqWriteProgress -c {cluster}"},
	{line: "rocksDBConfigToJson -c {cluster}"},
	{line: "switchTimerEngine -c {cluster} -e F"},
	{line: "exportConfigs -c {cluster} -f {files}/{side}"},
	{line: "exportMetadata -c {cluster} -f {files}/{side}"},
	{line: "exportMetrics -c {cluster} -f {files}/{side}"},
	{line: "exportPopRecord -c {cluster} -d true"},

	// mqadmin commands for messages.
	{line: "sendMessage -t {topic} -p text -b {broker} -i 0"},
	{line: "sendMsgStatus -b {broker} -c 2", output: live},
	{line: "checkMsgSendRT -t {topic} -a 2", output: live},
	{line: "consumeMessage -t {topic} -b {broker} -i 0 -o 0 -c 1", output: stored},
	{line: "printMsg -t {topic} -d false", output: stored},
	{line: "printMsgByQueue -t {topic} -a {broker} -i 0 -p true", output: stored},
	{line: "queryMsgById -t {topic} -i {id}", output: stored},
	{line: "queryMsgByKey -t {topic} -k tool-key", output: stored},
	{line: "queryMsgByUniqueKey -t {topic} -i {unique}", output: stored},
	{line: "queryMsgByOffset -t {topic} -b {broker} -i 0 -o 0", output: stored},
	{line: "queryMsgTraceById -t {topic} -i {unique}", output: stored},

	// mqadmin commands for consumer groups and clients.
	{line: "updateSubGroup -c {cluster} -g tool-group"},
	{line: "updateSubGroupList -c {cluster} -f {files}/groups.json"},
	{line: "setConsumeMode -c {cluster} -t {topic} -g tool-group -m PULL"},
	{line: "getConsumerConfig -g {consumers}"},
	{line: "consumerProgress", output: live},
	{line: "consumerProgress -g {consumers}", output: live},
	{line: "consumerProgress -g {consumers} -t {topic}", output: live},
	{line: "consumerConnection -g {consumers}", output: stored},
	{line: "consumerStatus -g {consumers}", output: live},
	{line: "producerConnection -g {producers} -t {topic}", output: stored},
	{line: "cloneGroupOffset -s {consumers} -d tool-group -t {topic}", output: live},
	{line: "resetOffsetByTime -g {consumers} -t {topic} -s now", output: live},
	{line: "skipAccumulatedMessage -g {consumers} -t {topic}", output: live},
	{line: "deleteSubGroup -c {cluster} -g tool-group -r true", all: true},

	// mqadmin commands for users and access rules.
	{line: "createUser -c {cluster} -u user-{side} -p secret"},
	{line: "updateUser -c {cluster} -u user-{side} -p changed"},
	{line: "getUser -c {cluster} -u user-{side}"},
	{line: "listUser -c {cluster} -f user-{side}"},
	{line: "createAcl -c {cluster} -s User:user-{side} -r Topic:t -a Pub -d Allow"},
	{line: "updateAcl -c {cluster} -s User:user-{side} -r Topic:t -a Pub -d Deny"},
	{line: "getAcl -c {cluster} -s User:user-{side}"},
	{line: "listAcl -c {cluster} -s User:user-{side}"},
	{line: "deleteAcl -c {cluster} -s User:user-{side}"},
	{line: "deleteUser -c {cluster} -u user-{side}"},

	// mqadmin commands for lite topics.
	{line: "getBrokerLiteInfo -c {cluster}", output: live},
	{line: "getParentTopicInfo -p {topic}"},
	{line: "getLiteTopicInfo -p {topic} -l lite"},
	{line: "getLiteClientInfo -p {topic} -g {consumers} -c client"},
	{line: "getLiteGroupInfo -p {topic} -g {consumers}", output: live},
	{line: "triggerLiteDispatch -p {topic} -g {consumers}"},

	// The commands that delete topics come last, because earlier commands need the topics. The command startMonitoring
	// never ends by itself, so the test stops it after two seconds.
	{line: "deleteTopic -c {cluster} -t by-cluster-{side}", all: true},
	{line: "deleteTopic -c {cluster} -t no-such-topic", all: true},
	{line: "topicRoute -t by-cluster-{side}"},
	{line: "startMonitoring", limit: 2 * time.Second},
}
