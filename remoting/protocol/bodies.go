package protocol

import (
	"fmt"
	"strconv"
	"strings"
)

// Cluster is a RocketMQ cluster with the names of its broker groups.
type Cluster struct {
	Name    string
	Brokers []string
}

// KV is one entry of a key-value table.
type KV struct{ Key, Value string }

// AppendClusterInfo appends the body of a response to GET_BROKER_CLUSTER_INFO. Clients of all versions get the same
// JSON, in the dialect Legacy. The given brokers and clusters must be sorted by name.
func AppendClusterInfo(dst []byte, brokers []BrokerData, clusters []Cluster) []byte {
	dst = append(dst, `{"brokerAddrTable":{`...)
	dst = appendEach(dst, brokers, func(dst []byte, b BrokerData) []byte {
		return b.appendJSON(appendKey(dst, b.Name, Legacy), Legacy)
	})
	dst = append(dst, `},"clusterAddrTable":{`...)
	dst = appendEach(dst, clusters, func(dst []byte, c Cluster) []byte {
		return appendStrings(appendKey(dst, c.Name, Legacy), c.Brokers, Legacy)
	})
	return append(dst, `}}`...)
}

// CheckKey returns an error if a name must not become the key of a JSON object in a response. Clients before RocketMQ 5
// use fastjson 1, which takes some keys for instructions. One such key makes the whole answer unreadable for them.
func CheckKey(name string) error {
	if name == "@type" || name == "$ref" {
		return fmt.Errorf("%s is reserved in the JSON of Java clients: choose another name", name)
	}
	return nil
}

// AppendTopicList appends the JSON of a RocketMQ TopicList: the given topics in their order, and the address of a
// broker unless it is empty.
func AppendTopicList(dst []byte, topics []string, brokerAddr string) []byte {
	dst = append(dst, '{')
	if brokerAddr != "" {
		dst = appendString(append(dst, `"brokerAddr":`...), brokerAddr, Legacy)
		dst = append(dst, ',')
	}
	dst = appendStrings(append(dst, `"topicList":`...), topics, Legacy)
	return append(dst, '}')
}

// AppendKVTable appends the JSON of a RocketMQ KVTable. The entries must be sorted by key.
func AppendKVTable(dst []byte, kv []KV) []byte {
	dst = append(dst, `{"table":{`...)
	dst = appendEach(dst, kv, func(dst []byte, e KV) []byte {
		return appendString(appendKey(dst, e.Key, Legacy), e.Value, Legacy)
	})
	return append(dst, `}}`...)
}

// AppendMemberGroup appends the body of a response to GET_BROKER_MEMBER_GROUP. An empty name of the cluster or broker is
// left out.
func AppendMemberGroup(dst []byte, cluster, broker string, addrs []BrokerAddr) []byte {
	dst = append(dst, `{"brokerMemberGroup":{`...)
	dst = appendAddrs(dst, addrs, Legacy)
	if broker != "" {
		dst = appendString(append(dst, `,"brokerName":`...), broker, Legacy)
	}
	if cluster != "" {
		dst = appendString(append(dst, `,"cluster":`...), cluster, Legacy)
	}
	return append(dst, `}}`...)
}

// appendAddrs appends the JSON member brokerAddrs. Its exact form matters, because RocketMQ's Go client does not parse
// this JSON, but splits it at commas and colons.
func appendAddrs(dst []byte, addrs []BrokerAddr, d Dialect) []byte {
	dst = append(dst, `"brokerAddrs":{`...)
	dst = appendEach(dst, addrs, func(dst []byte, a BrokerAddr) []byte {
		return appendString(appendIntKey(dst, a.ID, d), a.Addr, d)
	})
	return append(dst, '}')
}

func appendStrings(dst []byte, list []string, d Dialect) []byte {
	dst = appendEach(append(dst, '['), list, func(dst []byte, s string) []byte { return appendString(dst, s, d) })
	return append(dst, ']')
}

func appendKey(dst []byte, key string, d Dialect) []byte {
	if strings.ContainsFunc(key, func(r rune) bool { return r > 0xffff }) {
		d = Standard // escapes characters such as emoji: RocketMQ 5.5 cannot parse a key that has both a raw emoji and an escape sequence
	}
	return append(appendString(dst, key, d), ':')
}

// appendIntKey appends an integer as the key of a JSON object. The key is in quotes in the dialect Standard, but not in
// Legacy. A negative key is always in quotes, because the client for Node could not read the response otherwise.
func appendIntKey(dst []byte, key int64, d Dialect) []byte {
	if d == Legacy && key >= 0 {
		return append(strconv.AppendInt(dst, key, 10), ':')
	}
	return append(strconv.AppendInt(append(dst, '"'), key, 10), '"', ':')
}

// appendEach appends the elements of a JSON list or table, with commas. It stops when the body is larger than the
// largest allowed frame, because such a response cannot be sent. Otherwise, a list could need much memory, since one
// byte of a name can become six bytes of JSON.
func appendEach[T any](dst []byte, list []T, element func([]byte, T) []byte) []byte {
	for i, e := range list {
		if len(dst) > MaxFrame {
			return dst
		}
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = element(dst, e)
	}
	return dst
}
