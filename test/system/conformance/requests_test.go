//go:build system || long

package conformance

import "namesrv/internal/testutil/rocketmq"

// Request codes (RocketMQ RequestCode).
const (
	clientConfig     = 47
	putKV            = 100
	getKV            = 101
	deleteKV         = 102
	registerBroker   = 103
	unregisterBroker = 104
	routeInfo        = 105
	clusterInfo      = 106
	wipeWrite        = 205
	allTopics        = 206
	deleteTopic      = 216
	registerTopic    = 217
	kvList           = 219
	topicsByCluster  = 224
	systemTopics     = 304
	unitTopics       = 311
	unitSubTopics    = 312
	unitSubUnunit    = 313
	updateConfig     = 318
	getConfig        = 319
	queryVersion     = 322
	addWrite         = 327
	memberGroup      = 901
	heartbeat        = 904
	notifyMinID      = 905
)

// Response codes (RocketMQ ResponseCode).
const (
	success       = 0
	systemError   = 1
	topicNotExist = 17
)

// Numbers of RocketMQ releases (MQVersion). The behaviour of the Apache name server depends on the release of the
// client.
const (
	vInner    = 36 // the last RocketMQ release whose registrations contain only topics, and no list of filter servers
	vGo       = 317
	vLegacy   = 400
	vStandard = 401 // the first RocketMQ release that gets routes in standard JSON
	vBefore5  = 412
	v5        = 413 // the first RocketMQ release with static topics in compressed registrations
	vNew      = 479
	vNewest   = 515
)

var versions = []int{vInner, vGo, vLegacy, vStandard, vBefore5, v5, vNew, vNewest}

// orderNamespace is the namespace of the key-value entries that configure ordered topics.
const orderNamespace = "ORDER_TOPIC_CONFIG"

// query(code, name1, value1, name2, value2) returns a request with this code and these header fields. It looks like a
// request from a client of a new RocketMQ release.
func query(code int, fields ...string) request {
	q := request{code: code, version: vNew}
	for i := 0; i < len(fields); i += 2 {
		q = q.with(fields[i], fields[i+1])
	}
	return q
}

func put(namespace, key, value string) request {
	return query(putKV, "namespace", namespace, "key", key, "value", value)
}

func get(namespace, key string) request { return query(getKV, "namespace", namespace, "key", key) }
func remove(namespace, key string) request {
	return query(deleteKV, "namespace", namespace, "key", key)
}
func list(namespace string) request { return query(kvList, "namespace", namespace) }
func route(topic string) request    { return query(routeInfo, "topic", topic) }

func configure(text string) request {
	q := query(updateConfig)
	q.body = []byte(text)
	return q
}

// changesData reports whether requests with this code can change data or settings of the server.
func changesData(code int) bool {
	switch code {
	case putKV, deleteKV, registerBroker, unregisterBroker, wipeWrite, addWrite, deleteTopic, registerTopic, updateConfig, heartbeat,
		rocketmq.CodeAlterSyncStateSet, rocketmq.CodeElectMaster, rocketmq.CodeRegisterReplica, rocketmq.CodeCleanReplicas, rocketmq.CodeApplyReplicaID:
		return true
	}
	return false
}

// sharesNames reports whether a response to a request with this code contains the names of all brokers or topics on the
// server, including those of other scenarios.
func sharesNames(code int) bool {
	switch code {
	case registerBroker, clusterInfo, allTopics, systemTopics, unitTopics, unitSubTopics, unitSubUnunit:
		return true
	}
	return false
}

// pairs returns the header fields as a list: a name, its value, the next name, and so on.
func (q request) pairs() []string {
	var pairs []string
	for name, value := range q.fields {
		pairs = append(pairs, name, value)
	}
	return pairs
}
