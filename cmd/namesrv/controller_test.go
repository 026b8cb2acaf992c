package main

import (
	"regexp"
	"strings"
	"testing"

	"namesrv/admin/api"
)

func TestDeadMasterIsNoMaster(t *testing.T) {
	g := api.ReplicaGroup{Name: "b", Master: 1, Replicas: []api.Replica{{ID: 1, Address: "h:1", InSync: true}}}
	var out strings.Builder
	replicaTable(&out, g)
	groupTable(&out, []api.ReplicaGroup{g})
	if !regexp.MustCompile(`(?s)h:1 +no +yes +no\n.*The master, broker 1, is dead.*h:1 \(dead\)`).MatchString(out.String()) {
		t.Errorf("printed:\n%s", &out)
	}
}
