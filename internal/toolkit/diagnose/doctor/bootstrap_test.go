package doctor

import (
	"fmt"
	"strings"
	"testing"

	"namesrv/cluster"
	"namesrv/internal/util/hostport"
	"namesrv/server/config"
)

func TestDescribeExpected(t *testing.T) {
	cfg := &config.Config{
		Listen: hostport.Addr{Port: 9876}, AdminListen: hostport.Addr{Port: 9874},
		PeerListen: hostport.Addr{Port: 9875}, PeerAdvertise: hostport.Addr{Host: "n1", Port: 9875},
	}
	noPeer := fmt.Errorf("handshake: %w", cluster.ErrNoPeer)
	formed := &cluster.Error{Reason: cluster.NotAMember, Text: "n2 belongs to a cluster"}
	for _, tt := range []struct {
		peer    cluster.ExpectedPeer
		problem string // a part of the expected description; "" if there must be none
	}{
		{cluster.ExpectedPeer{Address: "n2:9875", Node: "n2"}, ""},
		{cluster.ExpectedPeer{Address: "n2:9876", Node: "n2"}, ""}, // it has responded, so this is its peer port
		{cluster.ExpectedPeer{Address: "n2:9876", Problem: noPeer}, "appears to be the client port"},
		{cluster.ExpectedPeer{Address: "n2:9874", Problem: noPeer}, "appears to be the HTTP port"},
		{cluster.ExpectedPeer{Address: "n2:9875", Problem: noPeer}, "responds, but not as a peer"},
		{cluster.ExpectedPeer{Address: "n2:9875", Node: "n2", Problem: formed}, formed.Text},
	} {
		got := describeExpected(tt.peer, cfg)
		if !strings.Contains(got.Problem, tt.problem) || (got.Problem == "") != (tt.problem == "") {
			t.Errorf("%+v: problem %q, want %q", tt.peer, got.Problem, tt.problem)
		}
		if got.HasCluster != (tt.peer.Problem == error(formed)) {
			t.Errorf("%+v: HasCluster is %t", tt.peer, got.HasCluster)
		}
	}
}
