package fsm

import (
	"reflect"
	"slices"
	"testing"
)

// Users set options by these names, which come from the field names in fsm.proto and select a field of Options by its tag.
func TestOptionNames(t *testing.T) {
	want := []string{
		"askSilentBrokerAfterMillis", "deleteTopicWithBrokerRegistration", "enableAllTopicList",
		"enableControllerInNamesrv", "enableElectUncleanMaster", "enableTopicList", "historyAddressDays",
		"maxHistoryBytes", "maxTableBytes", "maxTopicsPerRegistration", "notifyMinBrokerIdChanged",
		"orderMessageEnable", "returnOrderTopicConfigToBroker", "supportActingMaster",
	}
	if keys := slices.Sorted(slices.Values(SettingKeys())); !slices.Equal(keys, want) {
		t.Errorf("SettingKeys() = %q, want %q", keys, want)
	}
	var tags []string
	for field := range reflect.TypeFor[ClusterSettings]().Fields() {
		tags = append(tags, field.Tag.Get("option"))
	}
	if slices.Sort(tags); !slices.Equal(tags, want) {
		t.Errorf("the tags of Options are %q, want %q", tags, want)
	}
}
