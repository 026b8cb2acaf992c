package scaling

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// Names that RocketMQ reserves.
const (
	retryPrefix      = "%RETRY%"
	deadLetterPrefix = "%DLQ%"
	toolsGroup       = "TOOLS_CONSUMER"
	broadcastSuffix  = "@broadcast" // follows the group in the offsets that 5.x records for broadcasting consumers
)

var builtInGroups = []string{
	toolsGroup, "FILTERSRV_CONSUMER", "SELF_TEST_C_GROUP", "CID_ONS-HTTP-PROXY", "CID_ONSAPI_PULL",
	"CID_ONSAPI_PERMISSION", "CID_ONSAPI_OWNER",
}

func isUserGroup(name string) bool {
	isReserved := strings.HasPrefix(name, "CID_RMQ_SYS_") || strings.HasPrefix(name, "%LMQ%")
	return !isReserved && !slices.Contains(builtInGroups, name)
}

// topic is RocketMQ's TopicConfig.
type topic struct {
	Name        string            `json:"topicName"`
	ReadQueues  int               `json:"readQueueNums"`
	WriteQueues int               `json:"writeQueueNums"`
	Perm        int               `json:"perm"`
	FilterType  string            `json:"topicFilterType"`
	SysFlag     int               `json:"topicSysFlag"`
	IsOrdered   bool              `json:"order"`
	Attributes  map[string]string `json:"attributes,omitempty"`
}

func (t topic) hasType(name string) bool { return t.Attributes["message.type"] == name }

func (t topic) equals(other topic) bool {
	hasSameAttributes := maps.Equal(t.Attributes, other.Attributes)
	t.Attributes, other.Attributes = nil, nil
	return hasSameAttributes && reflect.DeepEqual(t, other)
}

// group is RocketMQ's SubscriptionGroupConfig. Its fields differ between releases, and all of them are copied.
type group map[string]any

// hasSettingsOf reports whether g has all settings of another group. It may also have those of a later release.
func (g group) hasSettingsOf(other group) bool {
	for key, value := range other {
		if key != "groupName" && !reflect.DeepEqual(g[key], value) {
			return false
		}
	}
	return true
}

// subscription is a topic and a consumer group that reads it.
type subscription struct{ topic, group string }

// String returns the key that brokers use.
func (s subscription) String() string { return s.topic + "@" + s.group }

func (s subscription) isBroadcasting() bool { return strings.HasSuffix(s.group, broadcastSuffix) }

// isOfUser reports whether the group is one of the user's.
func (s subscription) isOfUser() bool { return isUserGroup(s.groupName()) }

func (s subscription) groupName() string { return strings.TrimSuffix(s.group, broadcastSuffix) }

func sortedSubscriptions[V any](m map[subscription]V) []subscription {
	return slices.SortedFunc(maps.Keys(m), func(a, b subscription) int {
		return cmp.Or(cmp.Compare(a.topic, b.topic), cmp.Compare(a.group, b.group))
	})
}

// offsetTable has the committed offset of each queue.
type offsetTable map[subscription]map[int]int64

func (b *broker) offsets(ctx context.Context) (offsetTable, error) {
	var body struct {
		Table map[string]map[int]int64 `json:"offsetTable"`
	}
	err := b.get(ctx, getOffsets, &body)
	table := make(offsetTable, len(body.Table))
	for key, queues := range body.Table {
		topic, group, _ := strings.Cut(key, "@")
		table[subscription{topic, group}] = queues
	}
	return table, err
}

type topicTable struct {
	Topics map[string]topic           `json:"topicConfigTable"`
	Static map[string]json.RawMessage `json:"topicQueueMappingDetailMap"`
}

func (b *broker) topics(ctx context.Context) (table topicTable, err error) {
	err = b.get(ctx, getTopics, &table)
	return table, err
}

// names returns the sorted names of the topics that match.
func (table topicTable) names(matches func(topic) bool) []string {
	var names []string
	for name, t := range table.Topics {
		if matches(t) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (table topicTable) isStatic(t topic) bool { return table.Static[t.Name] != nil }

func isLite(t topic) bool { return t.hasType("LITE") }

type groupTable struct {
	Groups map[string]group          `json:"subscriptionGroupTable"`
	Bans   map[string]map[string]int `json:"forbiddenTable"` // the denied permissions, by group and topic
}

func (b *broker) groups(ctx context.Context) (table groupTable, err error) {
	err = b.get(ctx, getGroups, &table)
	return table, err
}

// requestMode says whether a group consumes a topic with PULL or POP.
type requestMode struct {
	Topic        string `json:"topic"`
	Group        string `json:"consumerGroup"`
	Mode         string `json:"mode"`
	SharedQueues int    `json:"popShareQueueNum"`
}

type modeTable struct {
	Modes map[string]map[string]requestMode `json:"messageRequestModeMap"` // by topic and group
}

func (b *broker) modes(ctx context.Context) (table modeTable, err error) {
	if err = b.get(ctx, getRequestModes, &table); errors.Is(err, errUnsupported) {
		err = nil
	}
	return table, err
}

// metadata is everything that a broker knows about topics and their consumers.
type metadata struct {
	topicTable
	groupTable
	modeTable
	offsets offsetTable

	isVersion5 bool
}

func (b *broker) metadata(ctx context.Context) (m metadata, err error) {
	m.isVersion5 = b.isVersion5()
	if m.topicTable, err = b.topics(ctx); err != nil {
		return m, err
	}
	if m.groupTable, err = b.groups(ctx); err != nil {
		return m, err
	}
	if m.modeTable, err = b.modes(ctx); err != nil {
		return m, err
	}
	m.offsets, err = b.offsets(ctx)
	return m, err
}
