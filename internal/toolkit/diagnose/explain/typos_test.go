package explain

import (
	"slices"
	"strings"
	"testing"
)

func TestTopicsOfAWrongSetting(t *testing.T) {
	const create = "mqadmin updateTopic"
	for _, tc := range []struct {
		queried, exists string
		isFromProxy     bool
		want            string
	}{
		{"orders", "test%orders", false, "test%orders"},
		{"test%orders", "orders", false, "without one: orders."},
		{"orders", "test%orders", true, "test%orders"},
		{"prod%orders", "test%orders", false, create},
		{"orders", "%RETRY%orders", false, create},
		{"orders", "test%new-orders", false, create},
		{"prod", "orders", true, "rocketMQClusterName to a cluster that has brokers: production."},
		{ProxyTopic, "orders", false, "rocketMQClusterName to a cluster that has brokers: production."},
	} {
		e, _ := explained(tc.queried, noRoute, Facts{
			Topics:           slices.Values([]string{tc.exists}),
			IsQueriedByProxy: func() bool { return tc.isFromProxy },
			Fleet:            func() (string, []string) { return "ns1:9876", []string{"production", "production"} },
		})
		text := e.String()
		mayBeNew := tc.want == create || tc.queried == "prod"
		if !strings.Contains(text, tc.want) || strings.Contains(text, create) != mayBeNew {
			t.Errorf("%s beside %s:\n%s", tc.queried, tc.exists, text)
		}
	}
}
