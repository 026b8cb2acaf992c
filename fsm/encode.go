package fsm

import (
	"bytes"
	"compress/flate"
	"fmt"
	"maps"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"namesrv/fsm/fsmpb"
	"namesrv/fsm/views"
	"namesrv/remoting/protocol"
)

const (
	// MaxCommand is the largest size of a Raft log entry in bytes. A command must be slightly smaller, because package
	// cluster adds a few bytes to it.
	MaxCommand = 4 << 20

	// maxInflated is the largest size of a registration before compression, in bytes.
	maxInflated = 64 << 20

	// deflateFrom is a size in bytes. Only registrations of at least this size are compressed.
	deflateFrom = 1 << 10

	// deflateLevel is the fastest level of package flate that also shrinks data without repetitions, such as topic
	// names made of hashes. Lower levels store it as it is, and a large registration then exceeds MaxCommand.
	deflateLevel = 7
)

// RegisterBroker returns the command that registers a broker. It sorts the topics by name. This improves the
// compression, and peers apply the command faster.
func RegisterBroker(r *Registration) Proposal {
	sorted := *r
	sorted.Topics = protocol.SortedTopics(r.Topics)
	m, version := storeRegistration(&sorted), sorted.version()
	if proto.Size(m) < deflateFrom {
		return propose(&fsmpb.Command{Version: version, Kind: &fsmpb.Command_Register{Register: m}})
	}
	plain := marshal(m)
	return propose(&fsmpb.Command{Version: version, Kind: &fsmpb.Command_RegisterDeflated{
		RegisterDeflated: &fsmpb.Deflated{Size: uint32(len(plain)), Data: deflate(plain)},
	}})
}

// RemoveBrokers returns the command that removes registrations of brokers. When a peer applies the command, it leaves
// out brokers that have registered again since the [Removal] was created. [Result.Count] is the number of removed
// registrations.
func RemoveBrokers(list []Removal) Proposal {
	m := new(fsmpb.Remove)
	for _, r := range list {
		m.Keys = append(m.Keys, r.Key)
		m.Registered = append(m.Registered, r.LogIndex)
		m.Why = append(m.Why, r.Why)
		m.Millis = append(m.Millis, r.millis)
	}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_Remove{Remove: m}})
}

// DoNothing returns a command without an effect.
func DoNothing() Proposal { return RemoveBrokers(nil) }

// DeleteTopic returns the command for request code 216, which deletes a topic from one cluster, or from all
// clusters if no cluster is given. It also forgets that brokers have lost the topic.
func DeleteTopic(topic, cluster string) Proposal {
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_DeleteTopic{
		DeleteTopic: &fsmpb.DeleteTopic{Topic: topic, Cluster: cluster},
	}})
}

// RegisterTopic returns the command for request code 217, which sets the queues of
// a topic on some brokers.
func RegisterTopic(topic string, queues []protocol.QueueData) Proposal {
	m := &fsmpb.RegisterTopic{Topic: topic, Queues: new(fsmpb.Queues)}
	for _, q := range queues {
		m.Brokers = append(m.Brokers, q.BrokerName)
		appendRow(m.Queues, QueueSettings{Read: q.Read, Write: q.Write, Perm: q.Perm, SysFlag: q.SysFlag})
	}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_RegisterTopic{RegisterTopic: m}})
}

// WipeWrite returns the command for request code 205, which removes the write permission from all topics of a
// broker.
func WipeWrite(broker string) Proposal { return setPerm(&fsmpb.SetPerm{Broker: broker}) }

// AddWrite returns the command for request code 327, which sets the permission of all topics of a broker to 6
// (read and write).
func AddWrite(broker string) Proposal { return setPerm(&fsmpb.SetPerm{Broker: broker, AddWrite: true}) }

// EndWipe returns the command that gives the topics of a broker the permissions that it has registered.
func EndWipe(broker string) Proposal {
	return setPerm(&fsmpb.SetPerm{Broker: broker, AsDeclared: true})
}

func setPerm(m *fsmpb.SetPerm) Proposal {
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_SetPerm{SetPerm: m}})
}

// PutKV returns the command for request code 100, which stores a KV entry.
func PutKV(namespace, key, value string) Proposal {
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_PutKv{
		PutKv: &fsmpb.PutKV{Namespace: namespace, Key: key, Value: &value},
	}})
}

// DeleteKV returns the command for request code 102, which deletes a KV entry.
func DeleteKV(namespace, key string) Proposal {
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_DeleteKv{
		DeleteKv: &fsmpb.DeleteKV{Namespace: namespace, Key: key},
	}})
}

// ChangeSettings returns the command that changes settings of the whole cluster. Names and values are those of the
// Apache name server's property file. Names that [SettingKeys] does not list are ignored.
func ChangeSettings(properties map[string]string) Proposal {
	m := storeSettings(properties)
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_SetOptions{SetOptions: m}})
}

// Init returns the first command of a cluster. It sets the settings, as [ChangeSettings] does, the keys and
// values of each KV namespace, the access policy and the views. A second Init command changes nothing.
func Init(options map[string]string, kv map[string]map[string]string, policy string, first *views.Set) Proposal {
	m := &fsmpb.Init{Options: withoutNewDefaults(storeSettings(options)), Policy: policy, Views: storeViews(first.Entries())}
	for _, name := range slices.Sorted(maps.Keys(kv)) {
		ns := &fsmpb.Namespace{Name: name}
		for _, key := range slices.Sorted(maps.Keys(kv[name])) {
			ns.Pairs = append(ns.Pairs, &fsmpb.Pair{Key: key, Value: kv[name][key]})
		}
		m.Kv = append(m.Kv, ns)
	}
	return propose(&fsmpb.Command{Kind: &fsmpb.Command_Init{Init: m}})
}

// marshal encodes a message of package fsmpb. Encoding cannot fail, because the schema has no required fields and
// allows invalid UTF-8 in texts.
func marshal(m proto.Message) []byte {
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		panic(fmt.Sprintf("encode %T: %v", m, err))
	}
	return encoded
}

// deflaters keeps compressors for reuse. Creating a compressor allocates and clears more than a megabyte of memory,
// which takes longer than compressing most registrations.
var deflaters = sync.Pool{New: func() any {
	w, err := flate.NewWriter(nil, deflateLevel)
	if err != nil {
		panic(fmt.Sprintf("deflate: %v", err)) // NewWriter fails only for an invalid compression level
	}
	return w
}}

func deflate(plain []byte) []byte {
	var out bytes.Buffer
	w := deflaters.Get().(*flate.Writer)
	defer deflaters.Put(w)
	w.Reset(&out)
	_, err := w.Write(plain)
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		panic(fmt.Sprintf("deflate in memory: %v", err))
	}
	return out.Bytes()
}
