package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestNameServersIn(t *testing.T) {
	var many []string
	for i := range 2 * maxNameServers {
		many = append(many, fmt.Sprintf("n%d:9876", i))
	}
	for config, want := range map[string][]string{
		"brokerName=b\n": nil,
		"namesrvAddr=\n": nil,
		"brokerName=b\r\nnamesrvAddr=b:1; a:1;;b:1;\r\n": {"b:1", "a:1"},
		"namesrvAddr=" + strings.Join(many, ";"):         many[:maxNameServers],
	} {
		if got := nameServersIn([]byte(config)); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", config, got, want)
		}
	}
}
