package provision

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// Names that RocketMQ reserves.
const (
	RetryPrefix       = "%RETRY%"
	DeadLetterPrefix  = "%DLQ%"
	SystemGroupPrefix = "CID_RMQ_SYS_"
	ToolsGroup        = "TOOLS_CONSUMER"
	broadcastSuffix   = "@broadcast" // follows the group in the offsets that 5.x records for broadcasting consumers
)

var builtInGroups = []string{
	ToolsGroup, "FILTERSRV_CONSUMER", "SELF_TEST_C_GROUP", "CID_ONS-HTTP-PROXY", "CID_ONSAPI_PULL",
	"CID_ONSAPI_PERMISSION", "CID_ONSAPI_OWNER",
}

func IsUserGroup(name string) bool {
	isReserved := strings.HasPrefix(name, SystemGroupPrefix) || strings.HasPrefix(name, "%LMQ%")
	return !isReserved && !slices.Contains(builtInGroups, name)
}

// Topic is RocketMQ's TopicConfig.
type Topic struct {
	Name        string            `json:"topicName"`
	ReadQueues  int               `json:"readQueueNums"`
	WriteQueues int               `json:"writeQueueNums"`
	Perm        int               `json:"perm"`
	FilterType  string            `json:"topicFilterType"`
	SysFlag     int               `json:"topicSysFlag"`
	IsOrdered   bool              `json:"order"`
	Attributes  map[string]string `json:"attributes,omitempty"`
}

func (t Topic) HasType(name string) bool { return t.Attributes["message.type"] == name }

func (t Topic) equals(other Topic) bool {
	hasSameAttributes := maps.Equal(t.Attributes, other.Attributes)
	t.Attributes, other.Attributes = nil, nil
	return hasSameAttributes && reflect.DeepEqual(t, other)
}

// Group is RocketMQ's SubscriptionGroupConfig. Its fields differ between releases, and all of them are copied.
type Group map[string]any

// HasSettingsOf reports whether g has all settings of another group. It may also have those of a later release.
func (g Group) HasSettingsOf(other Group) bool {
	for key, value := range other {
		if key != "groupName" && !reflect.DeepEqual(g[key], value) {
			return false
		}
	}
	return true
}

// Subscription is a topic and a consumer group that reads it.
type Subscription struct{ Topic, Group string }

// String returns the key that brokers use.
func (s Subscription) String() string { return s.Topic + "@" + s.Group }

func (s Subscription) isBroadcasting() bool { return strings.HasSuffix(s.Group, broadcastSuffix) }

// IsOfUser reports whether the group is one of the user's.
func (s Subscription) IsOfUser() bool { return IsUserGroup(s.GroupName()) }

func (s Subscription) GroupName() string { return strings.TrimSuffix(s.Group, broadcastSuffix) }

func sortedSubscriptions[V any](m map[Subscription]V) []Subscription {
	return slices.SortedFunc(maps.Keys(m), func(a, b Subscription) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Group, b.Group))
	})
}

// OffsetTable has the committed offset of each queue.
type OffsetTable map[Subscription]map[int]int64

func (b *Broker) Offsets(ctx context.Context) (OffsetTable, error) {
	var body struct {
		Table map[string]map[int]int64 `json:"offsetTable"`
	}
	if err := b.Get(ctx, getOffsets, &body); err != nil || body.Table == nil {
		return nil, cmp.Or(err, b.missingTable("offsets"))
	}
	table := make(OffsetTable, len(body.Table))
	for key, queues := range body.Table {
		topic, group, _ := strings.Cut(key, "@")
		table[Subscription{topic, group}] = queues
	}
	return table, nil
}

// missingTable is the error for a response that must not be mistaken for an empty table.
func (b *Broker) missingTable(of string) error {
	return fmt.Errorf("the response of %s has no table of %s", b, of)
}

type TopicTable struct {
	Topics map[string]Topic           `json:"topicConfigTable"`
	Static map[string]json.RawMessage `json:"topicQueueMappingDetailMap"`
}

func (b *Broker) Topics(ctx context.Context) (table TopicTable, err error) {
	if err = b.Get(ctx, getTopics, &table); err == nil && table.Topics == nil {
		err = b.missingTable("topics")
	}
	return table, err
}

// Names returns the sorted names of the topics that match.
func (table TopicTable) Names(matches func(Topic) bool) []string {
	var names []string
	for name, t := range table.Topics {
		if matches(t) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (table TopicTable) IsStatic(t Topic) bool { return table.Static[t.Name] != nil }

func IsLite(t Topic) bool { return t.HasType("LITE") }

type GroupTable struct {
	Groups map[string]Group          `json:"subscriptionGroupTable"`
	Bans   map[string]map[string]int `json:"forbiddenTable"` // the denied permissions, by group and topic
}

func (b *Broker) Groups(ctx context.Context) (table GroupTable, err error) {
	if err = b.Get(ctx, getGroups, &table); err == nil && table.Groups == nil {
		err = b.missingTable("consumer groups")
	}
	return table, err
}

// RequestMode says whether a group consumes a topic with PULL or POP.
type RequestMode struct {
	Topic        string `json:"topic"`
	Group        string `json:"consumerGroup"`
	Mode         string `json:"mode"`
	SharedQueues int    `json:"popShareQueueNum"`
}

type ModeTable struct {
	Modes map[string]map[string]RequestMode `json:"messageRequestModeMap"` // by topic and group
}

func (b *Broker) modes(ctx context.Context) (table ModeTable, err error) {
	if err = b.Get(ctx, getRequestModes, &table); errors.Is(err, errUnsupported) {
		err = nil
	}
	return table, err
}

// Metadata is everything that a broker knows about topics and their consumers.
type Metadata struct {
	TopicTable
	GroupTable
	ModeTable
	Offsets OffsetTable

	isVersion5 bool
	ranges     map[string]map[int]QueueRange // by topic, only where [Template.Compare] needs them
}

// hasPosition reports whether a group will get all messages of a queue that it has not consumed yet. A broker moves an
// offset beyond the end of a queue to that end, which skips the messages that have arrived meanwhile.
func (m Metadata) hasPosition(s Subscription, queue int) bool {
	offset, found := m.Offsets[s][queue]
	r, isMeasured := m.ranges[s.Topic][queue]
	switch {
	case !found || offset < 0:
		return false
	case isMeasured:
		return offset <= r.End
	}
	return offset == 0 || m.Topics[s.Topic].ReadQueues > 0
}

func (b *Broker) Metadata(ctx context.Context) (m Metadata, err error) {
	m.isVersion5 = b.IsVersion5()
	if m.TopicTable, err = b.Topics(ctx); err != nil {
		return m, err
	}
	if m.GroupTable, err = b.Groups(ctx); err != nil {
		return m, err
	}
	if m.ModeTable, err = b.modes(ctx); err != nil {
		return m, err
	}
	m.Offsets, err = b.Offsets(ctx)
	return m, err
}
