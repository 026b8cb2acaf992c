package fsm

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"namesrv/fsm/fsmpb"
)

// ClusterSettings are the settings that all peers of a cluster share, because they change what commands do or how requests are
// answered. The bool options have the names, defaults and meanings of the Apache name server's NamesrvConfig.
type ClusterSettings struct {
	OrderMessageEnable                bool `option:"orderMessageEnable"`
	ReturnOrderTopicConfigToBroker    bool `option:"returnOrderTopicConfigToBroker"`
	SupportActingMaster               bool `option:"supportActingMaster"`
	NotifyMinBrokerIDChanged          bool `option:"notifyMinBrokerIdChanged"`
	EnableAllTopicList                bool `option:"enableAllTopicList"`
	EnableTopicList                   bool `option:"enableTopicList"`
	DeleteTopicWithBrokerRegistration bool `option:"deleteTopicWithBrokerRegistration"`
	EnableControllerInNamesrv         bool `option:"enableControllerInNamesrv"`
	EnableElectUncleanMaster          bool `option:"enableElectUncleanMaster"`

	// limit for the memory of the tables, as State.Bytes estimates it
	MaxTableBytes int64 `option:"maxTableBytes"`
	// limit for the topics in one registration, in which a static topic counts twice;
	// see also State.topicLimit
	MaxTopicsPerRegistration int64 `option:"maxTopicsPerRegistration"`

	// limit for the memory of the history of changes
	MaxHistoryBytes int64 `option:"maxHistoryBytes"`
	// number of days after which the history forgets the addresses of clients
	HistoryAddressDays int64 `option:"historyAddressDays"`

	// shortest silence after which a peer asks an overdue broker whether it is alive; 0 means never
	AskSilentBrokerAfterMillis int64 `option:"askSilentBrokerAfterMillis"`
}

// defaultAskSilentMillis must not change, because snapshots leave this value out.
const defaultAskSilentMillis = 33_000

// Defaults of the limits for the tables. A million topics with different names take about 200 MB. While a peer installs
// a snapshot from another peer, it needs twice the limit. With the default limits, a peer fits into a container with 1
// GiB. These values decide about old log entries, and must not change. A new cluster stores a higher maxTableBytes with its
// first command, see package settings.
const (
	defaultMaxTableBytes = 256 << 20
	defaultMaxTopics     = 100_000

	defaultMaxHistoryBytes    = 16 << 20
	defaultHistoryAddressDays = 30
)

// DefaultSettings returns the default options: those of the Apache name server, and limits that only namesrv has.
func DefaultSettings() ClusterSettings {
	return ClusterSettings{
		ReturnOrderTopicConfigToBroker: true, EnableAllTopicList: true, EnableTopicList: true,
		MaxTableBytes: defaultMaxTableBytes, MaxTopicsPerRegistration: defaultMaxTopics,
		MaxHistoryBytes: defaultMaxHistoryBytes, HistoryAddressDays: defaultHistoryAddressDays,
		AskSilentBrokerAfterMillis: defaultAskSilentMillis,
	}
}

// field returns the field of Options whose tag has the given property name, ignoring case. If there is none, it returns
// the zero Value.
func (o *ClusterSettings) field(key string) reflect.Value {
	for field, value := range reflect.ValueOf(o).Elem().Fields() {
		if strings.EqualFold(field.Tag.Get("option"), key) {
			return value
		}
	}
	return reflect.Value{}
}

// SettingKeys returns the property names of the options, in a fixed order. They are the JSON names of the fields in the
// protobuf message for options.
func SettingKeys() []string {
	fields := new(fsmpb.Options).ProtoReflect().Descriptor().Fields()
	keys := make([]string, fields.Len())
	for i := range keys {
		keys[i] = fields.Get(i).JSONName()
	}
	return keys
}

// Get returns an option by its property name, as text in the format of the Apache name server. If the name is unknown,
// the second result is false.
func (o ClusterSettings) Get(key string) (value string, ok bool) {
	field := o.field(key)
	if !field.IsValid() {
		return "", false
	}
	return fmt.Sprint(field), true
}

// storeSettings encodes those properties that are options of the cluster. As in the Apache name server, only "true"
// means true, in upper or lower case and without blanks. Numbers that isUsable refuses are ignored.
func storeSettings(properties map[string]string) *fsmpb.Options {
	m := new(fsmpb.Options)
	stored := m.ProtoReflect()
	for key, text := range properties {
		field := stored.Descriptor().Fields().ByJSONName(key)
		if field == nil {
			continue
		}
		if field.Kind() == protoreflect.BoolKind {
			stored.Set(field, protoreflect.ValueOfBool(strings.EqualFold(text, "true")))
		} else if limit, err := strconv.ParseInt(text, 10, 64); err == nil && isUsable(field, limit) {
			stored.Set(field, protoreflect.ValueOfInt64(limit))
		}
	}
	return m
}

// isUsable reports whether a numeric option can have the given value. Limits must be positive.
func isUsable(field protoreflect.FieldDescriptor, number int64) bool {
	return number > 0 || number == 0 && field.JSONName() == "askSilentBrokerAfterMillis"
}

// withoutNewDefaults removes from m the options that the first releases did not store, if they have their default
// values. Checksums then equal those of every other release. It is for messages that are applied to [DefaultSettings].
func withoutNewDefaults(m *fsmpb.Options) *fsmpb.Options {
	if m.GetAskSilentBrokerAfterMillis() == defaultAskSilentMillis {
		m.AskSilentBrokerAfterMillis = nil
	}
	return m
}

// storeAllSettings encodes all options, for a snapshot.
func storeAllSettings(o ClusterSettings) *fsmpb.Options {
	all := make(map[string]string)
	for _, key := range SettingKeys() {
		all[key], _ = o.Get(key)
	}
	return withoutNewDefaults(storeSettings(all))
}

// Stored returns all options as a snapshot contains them.
func (o ClusterSettings) Stored() *fsmpb.Options { return storeAllSettings(o) }

// This method returns the options after the changes in m. Options that are missing in m keep their values.
func (o ClusterSettings) with(m *fsmpb.Options) ClusterSettings {
	m.ProtoReflect().Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if limit, isLimit := v.Interface().(int64); !isLimit || isUsable(field, limit) {
			o.field(field.JSONName()).Set(reflect.ValueOf(v.Interface()))
		}
		return true
	})
	return o
}
