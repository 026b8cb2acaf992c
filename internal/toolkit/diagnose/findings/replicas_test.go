package findings

import (
	"strings"
	"testing"

	"namesrv/internal/settings"
)

func TestReplicasMayDiffer(t *testing.T) {
	s := &Input{Peers: peers("n1", "n2", "r1"), Groups: []Group{group("a", "10.0.0.1:10911", "n1", "n2")}}
	for i, value := range []string{"linearizable", "linearizable", "local"} {
		s.Peers[i].Settings = map[string]string{settings.ReadConsistency: value}
	}
	for replica, want := range map[bool]int{false: 2, true: 0} {
		s.Peers[2].Replica = replica
		if found := append(differentSettings(s), brokersAtSomePeers(s)...); len(found) != want {
			t.Errorf("replica %t: %+v, want %d findings", replica, found, want)
		}
	}
}

func TestReplicaIsReplacedByAReplica(t *testing.T) {
	s := &Input{HasLeader: true, Peers: append(peers("n1"), Peer{ID: "r1", Learner: true, Replica: true, WaitsAt: "far1:9875"})}
	if found := downMembers(s); len(found) != 1 || !strings.HasSuffix(found[0].Fix, "--replace --replica") {
		t.Errorf("%+v", found)
	}
}
