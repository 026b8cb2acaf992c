package transport

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const testTerm = 5

// addressedLocal is a testLocal that knows the address of the other member.
type addressedLocal struct {
	testLocal
	other string
}

func (l addressedLocal) Address(string) (string, bool) { return l.other, true }

// twoTransports connects the members n1-1 and n2-1, which are both in testTerm. No Raft reads their messages.
func twoTransports(t *testing.T) (leader, follower *RaftTransport) {
	t.Helper()
	second := start(t, testLocal{"n2-1", "ours"})
	first := start(t, addressedLocal{testLocal{"n1-1", "ours"}, second.cfg.Advertise})
	cfg := RaftConfig{
		DescribePrevious: func(*raft.AppendEntriesRequest) {},
		CheckEntries:     func(*raft.AppendEntriesRequest) error { return nil },
		Term:             func() uint64 { return testTerm }, Heartbeat: func(raft.ServerID, bool) {}, HeartbeatLimit: time.Hour,
		Applied: func() uint64 { return 0 }, Logger: hclog.NewNullLogger(),
	}
	leader, follower = first.NewTransport(cfg), second.NewTransport(cfg)
	t.Cleanup(func() { _ = errors.Join(leader.Close(), follower.Close()) })
	follower.Resume(t.Context(), 0, 0)
	return leader, follower
}

var fromLeader = raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("n1-1"), Addr: []byte("n1:9875")}

// TestHeartbeatsReachOnlyTheMainLoop promises that Raft handles no heartbeat outside its main loop, whatever the term.
// The leader still gets its response while the main loop is busy.
func TestHeartbeatsReachOnlyTheMainLoop(t *testing.T) {
	for name, term := range map[string]uint64{"earlier term": testTerm - 1, "present term": testTerm, "later term": testTerm + 1} {
		t.Run(name, func(t *testing.T) {
			leader, follower := twoTransports(t)
			follower.SetHeartbeatHandler(func(rpc raft.RPC) { rpc.Respond(nil, errors.New("handled outside the main loop")) })
			for range 5 {
				var resp raft.AppendEntriesResponse
				err := leader.AppendEntries("n2-1", "", &raft.AppendEntriesRequest{RPCHeader: fromLeader, Term: term}, &resp)
				if err != nil || resp.Success != (term >= testTerm) || resp.Term != max(term, testTerm) {
					t.Fatalf("answer %+v, %v", resp, err)
				}
			}
			if term < testTerm {
				return
			}
			select {
			case rpc := <-follower.Consumer():
				if got := rpc.Command.(*raft.AppendEntriesRequest).Term; got != term {
					t.Errorf("the main loop gets a heartbeat of term %d, want %d", got, term)
				}
			case <-time.After(10 * time.Second):
				t.Error("the main loop gets no heartbeat")
			}
		})
	}
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) {
	clear(b)
	return len(b), nil
}

// TestSnapshotForAFollowerThatReadsNothing promises that a leader stops sending a snapshot that makes no progress.
func TestSnapshotForAFollowerThatReadsNothing(t *testing.T) {
	leader, _ := twoTransports(t)
	leader.network.limits.sendSnapshot = time.Second
	ended := make(chan error, 1)
	go func() {
		req := &raft.InstallSnapshotRequest{RPCHeader: fromLeader, Term: testTerm, Size: 1 << 30}
		ended <- leader.InstallSnapshot("n2-1", "", req, new(raft.InstallSnapshotResponse), io.LimitReader(zeros{}, req.Size))
	}()
	select {
	case err := <-ended:
		if err == nil {
			t.Error("a snapshot that nobody has read counts as installed")
		}
	case <-time.After(30 * time.Second):
		t.Error("the leader still waits")
	}
}
