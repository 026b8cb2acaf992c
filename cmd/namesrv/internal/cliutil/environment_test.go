package cliutil

import (
	"testing"
)

func TestVariable(t *testing.T) {
	for flag, want := range map[string]string{"node-id": "NAMESRV_NODE_ID", "configFile": "NAMESRV_CONFIG_FILE", "join": "NAMESRV_JOIN"} {
		if got := Variable(flag); got != want {
			t.Errorf("variable(%s) = %s, want %s", flag, got, want)
		}
	}
}
