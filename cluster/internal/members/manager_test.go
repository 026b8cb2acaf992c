package members

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"namesrv/admin/api"
	"namesrv/cluster/clusterpb"
)

func TestChangesKeepTheQuorum(t *testing.T) {
	for _, tt := range []struct {
		name, nodes, down string
		req               Request
		want              string
	}{
		{"remove a dead voter", "a b c", "c", Request{Remove: "c"}, "RemoveServer c-1"},
		{"remove a live voter beside a dead one", "a b c", "c", Request{Remove: "b"}, "no majority"},
		{"force that", "a b c", "c", Request{Remove: "b", Force: true}, "RemoveServer b-1"},
		{"remove the leader", "a b c", "", Request{Remove: "a"}, "Transfer, no leader: leadership was transferred; retry once the new leader is elected"},
		{"remove the last voter", "a b?", "", Request{Remove: "a", Force: true}, "refused: a is the last voter"},
		{"remove a stranger", "a b", "", Request{Remove: "x"}, `refused: unknown member "x" (members: a, b)`},
		{"demote", "a b c", "", Request{Demote: "c"}, "KIND_ROLE, DemoteVoter c-1"},
		{"demote beside a dead voter", "a b c", "c", Request{Demote: "b"}, "keeps role"},
		{"promote", "a b c?", "", Request{Promote: "c"}, "AddVoter c-1"},
		{"promote a dead member", "a b c?", "c", Request{Promote: "c"}, "stays replica"},
		{"transfer to a newcomer", "a b?", "", Request{Transfer: new("b")}, "not a voter"},
	} {
		m, f := newCluster(t, tt.nodes)
		f.down = strings.Fields(tt.down)
		_, err := m.changeAsLeader(t.Context(), tt.req)
		if got := f.outcome(err); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestJoin(t *testing.T) {
	type request = api.JoinRequest
	type peer = clusterpb.Introduction
	for _, tt := range []struct {
		name string
		req  request
		peer *peer
		want string
	}{
		{"a new peer", request{ID: "d", Address: "d:1"}, &peer{Member: "d-1"}, "Admit d:1, AddNonvoter d-1"},
		{"a replica", request{ID: "d", Address: "d:1", Replica: true}, &peer{Member: "d-1"}, "KIND_ROLE, Admit d:1, AddNonvoter d-1"},
		{"a member", request{ID: "c", Address: "c:1"}, &peer{Member: "c-1", Cluster: "ours", MemberSince: 1}, ""},
		{"a member has moved", request{ID: "c", Address: "c:2"}, &peer{Member: "c-1", Cluster: "ours", MemberSince: 1}, "AddVoter c-1"},
		{"a lost disk", request{ID: "c", Address: "c:1"}, &peer{Member: "c-2"}, "node in use"},
		{"its replacement", request{ID: "c", Address: "c:1", Replace: true}, &peer{Member: "c-2"}, "RemoveServer c-1, Admit c:1, AddNonvoter c-2"},
		{"a removed member", request{ID: "d", Address: "d:1"}, &peer{Member: "d-1", MemberSince: 1}, "Dismiss d-1, was removed"},
		{"one whose node ID is taken", request{ID: "c", Address: "d:1"}, &peer{Member: "c-0", MemberSince: 1}, "node in use"},
		{"one whose address is taken", request{ID: "d", Address: "c:1"}, &peer{Member: "d-1", MemberSince: 1}, "address in use"},
		{"a reverted disk", request{ID: "c", Address: "c:1"}, &peer{Member: "c-1"}, "node in use"},
		{"another cluster", request{ID: "d", Address: "d:1"}, &peer{Member: "d-1", Cluster: "theirs"}, "other cluster"},
		{"a member's address", request{ID: "d", Address: "c:1"}, &peer{Member: "d-1"}, "address in use"},
		{"no port", request{ID: "d", Address: "d"}, &peer{Member: "d-1"}, "bad address"},
	} {
		m, f := newCluster(t, "a b c")
		f.waiting = tt.peer
		tt.peer.Node, tt.peer.Address = tt.req.ID, tt.req.Address
		_, err := m.Change(t.Context(), Request{Join: &tt.req})
		if got := f.outcome(err); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestReplaceWithNewNodeID(t *testing.T) {
	for _, tt := range []struct {
		name, down, id, address string // the peer at the address is always d
		replace                 bool
		want, warning           string
	}{
		{"the new ID", "c", "d", "c:1", true, "RemoveServer c-1, Admit c:1, AddNonvoter d-1", "Member c"},
		{"without replace", "c", "d", "c:1", false, "new node ID", ""},
		{"the old ID", "c", "c", "c:1", true, "new node ID", ""},
		{"the old ID at a new address", "c", "c", "d:1", true, "unrelated peer", ""},
		{"the new ID at a new address", "c", "d", "d:1", true, "Admit d:1, AddNonvoter d-1", "cluster remove"},
		{"the address of a live member", "", "d", "c:1", true, "address in use", ""},
		{"the ID of a live member", "", "c", "d:1", true, "other node", ""},
		{"no quorum afterwards", "b c", "d", "c:1", true, "no majority", ""},
	} {
		m, f := newCluster(t, "a b c")
		f.down = strings.Fields(tt.down)
		f.waiting = &clusterpb.Introduction{Member: "d-1", Node: "d", Address: tt.address}
		res, err := m.join(t.Context(), api.JoinRequest{ID: tt.id, Address: tt.address, Replace: tt.replace})
		if got := f.outcome(err); got != tt.want || !strings.Contains(strings.Join(res.Warnings, ""), tt.warning) {
			t.Errorf("%s: got %q and %q, want %q and %q", tt.name, got, res.Warnings, tt.want, tt.warning)
		}
	}
}

// Change retries after MembersChanged, so that reason is right only if the leader is able to store its new address.
func TestJoinAtALeaderWithALoopbackAddress(t *testing.T) {
	const local, all, added = "127.0.0.1:1", "[::]:1", "Admit b:1, AddNonvoter b-1"
	for _, tt := range []struct {
		name, stored, advertise, listen string
		responds                        string // the member at the advertised address
		want                            string
	}{
		{"a standalone server", local, local, local, "a-1", "loopback address"},
		{"just restarted with a public address", local, "a:1", all, "a-1", "members changed"},
		{"restarted, but still on loopback", local, "a:1", local, "", "loopback listener"},
		{"always on loopback", "a:1", "a:1", local, "", "loopback listener"},
		{"behind a proxy", "a:1", "a:1", local, "a-1", added},
		{"restarted with a wrong address", local, "a:1", all, "", "wrong advertised address"},
		{"restarted with the address of another peer", local, "a:1", all, "c-1", "wrong advertised address"},
		{"behind NAT without hairpinning", "a:1", "a:1", all, "", added},
	} {
		m, f := newCluster(t, "a")
		f.configure([]raft.Server{{ID: "a-1", Address: raft.ServerAddress(tt.stored)}})
		m.Advertise, m.Listen, f.memberAt = tt.advertise, tt.listen, map[string]string{tt.advertise: tt.responds}
		f.waiting = &clusterpb.Introduction{Member: "b-1", Node: "b", Address: "b:1"}
		_, err := m.join(t.Context(), api.JoinRequest{ID: "b", Address: "b:1"})
		if got := f.outcome(err); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func TestNewcomersGetTheirVote(t *testing.T) {
	for _, tt := range []struct {
		name, nodes, down, replica string
		within                     time.Duration
		want                       string
	}{
		{"after two seconds", "a b?", "", "", 3 * time.Second, "AddVoter b-1"},
		{"two in one pass", "a b? c?", "", "", 2100 * time.Millisecond, "AddVoter b-1, AddVoter c-1"},
		{"beside a dead voter", "a b c d?", "c", "", 3 * time.Second, "AddVoter d-1"},
		{"not earlier", "a b?", "", "", 1900 * time.Millisecond, ""},
		{"not while it is down", "a b?", "b", "", time.Minute, ""},
		{"never a replica", "a b?", "", "b-1", time.Minute, "KIND_ROLE"},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, f := newCluster(t, tt.nodes)
			f.down = strings.Fields(tt.down)
			err := m.logRole(t.Context(), tt.replica, tt.replica != "")
			ctx, cancel := context.WithTimeout(t.Context(), tt.within)
			defer cancel()
			m.Run(ctx)
			if got := f.outcome(err); got != tt.want {
				t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
			}
		})
	}
}

func TestJoinWithoutID(t *testing.T) {
	const added = "Admit d:1, AddNonvoter d-2"
	for _, tt := range []struct {
		name, node, down   string
		hangUps, reachable int
		want               string
	}{
		{"a new peer", "d", "", 0, 4, added},
		{"beside a dead voter", "d", "c", 0, 3, added},
		{"a restarting peer", "d", "", 1, 4, added},
		{"not a peer", "d", "", 100, 0, "not a peer"},
		{"replaces a dead member", "c", "c", 0, 3, "RemoveServer c-1, Admit d:1, AddNonvoter c-2"},
		{"spares a running member", "c", "", 0, 0, "refused: the peer at d:1 has the node ID of member c"},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, f := newCluster(t, "a b c")
			f.down, f.hangUps = strings.Fields(tt.down), tt.hangUps
			f.waiting = &clusterpb.Introduction{Member: tt.node + "-2", Node: tt.node, Address: "d:1"}
			res, err := m.join(t.Context(), api.JoinRequest{Address: "d:1", Replace: true})
			if got := f.outcome(err); !strings.HasPrefix(got, tt.want) || res.Reachable != tt.reachable {
				t.Errorf("%s: got %q and %d reachable, want %q and %d", tt.name, got, res.Reachable, tt.want, tt.reachable)
			}
		})
	}
}
