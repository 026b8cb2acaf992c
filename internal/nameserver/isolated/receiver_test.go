package isolated

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/protobuf/proto"

	"namesrv/fsm"
	"namesrv/internal/nameserver/liveness"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/util/pauseclock"
	"namesrv/remoting/protocol"
)

// probingLeader is a cluster of one member whose probes last until they are canceled.
type probingLeader struct{ liveness.Leader }

func (probingLeader) Call(ctx context.Context, _ string, _ []byte) ([]byte, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (probingLeader) MemberID() string                                   { return "n1" }
func (probingLeader) MemberIDs() []string                                { return []string{"n1"} }
func (probingLeader) ReplicaIDs() []string                               { return nil }
func (probingLeader) RoundTrip() time.Duration                           { return time.Second }
func (probingLeader) IsIsolated() bool                                   { return false }
func (probingLeader) HasRespondedSince(string, time.Time) bool           { return true }
func (probingLeader) ReadIndex(context.Context, ...string) (bool, error) { return false, nil }
func (probingLeader) FeatureLevel() uint32                               { return fsm.Level }
func (probingLeader) Applied() uint64                                    { return 0 }

// TestCanceledProbeReturnsNoReceipt checks that the sender keeps a registration if the leader's probe is canceled. After a
// receipt, it would drop the registration from its journal, and a live broker would be missing from the routes.
func TestCanceledProbeReturnsNoReceipt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &JournalReceiver{Node: probingLeader{}, Term: 1, Tables: fsm.New()}
		r.Expirer = liveness.NewExpirer(r.Tables, pauseclock.NewClock(), time.Hour, hclog.NewNullLogger())
		go r.Expirer.Lead(t.Context(), r.Node, r.Term)
		synctest.Wait()

		command := fsm.RegisterBroker(&fsm.Registration{Cluster: "c", Broker: "b", Addr: "a:1", HasTable: true})
		journal := &peerpb.Journal{Entries: []*peerpb.Journal_Entry{{Command: command.Encode(fsm.Level), Policy: policySum("")}}}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		time.AfterFunc(time.Millisecond, cancel)
		if receipt, err := r.Receive(ctx, journal, command.Encode(fsm.Level)); !errors.Is(err, context.Canceled) {
			t.Errorf("got receipt %v and error %v, want %v", receipt, err, context.Canceled)
		}
	})
}

// supersededLeader is a cluster of one member whose probes fail, and whose commands have no effect.
type supersededLeader struct{ probingLeader }

func (supersededLeader) Call(context.Context, string, []byte) ([]byte, error) {
	return proto.Marshal(&peerpb.LivenessResponse{Brokers: []*peerpb.LivenessResponse_Broker{{}}})
}

func (supersededLeader) ProposeInTerm(context.Context, uint64, []byte) ([]byte, error) {
	return nil, nil
}

type fixedTables struct{ state *fsm.State }

func (f fixedTables) State() *fsm.State { return f.state }

// TestSupersededEndStaysInTheJournal has an end that loses to an earlier replay, which was still waiting for slow disks.
// If the sender dropped the end, it would route to the stopped broker again.
func TestSupersededEndStaysInTheJournal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stopped := registration(t, "a:1", 0)
		r := &JournalReceiver{Node: supersededLeader{}, Term: 1, Tables: fixedTables{replayed(fsm.New().State(), stopped)}}
		r.Expirer = liveness.NewExpirer(r.Tables, pauseclock.NewClock(), time.Hour, hclog.NewNullLogger())
		go r.Expirer.Lead(t.Context(), r.Node, r.Term)
		synctest.Wait()

		end := fsm.RemoveBrokers([]fsm.Removal{{Key: stopped.Key}})
		journal := &peerpb.Journal{Entries: []*peerpb.Journal_Entry{{Command: end.Encode(fsm.Level), Policy: policySum("")}}}
		receipt, err := r.Receive(t.Context(), journal, end.Encode(fsm.Level))
		if err != nil || !slices.Equal(receipt.Doubted, []string{stopped.Key}) {
			t.Errorf("got receipt %v and error %v, want the end to be doubted", receipt, err)
		}
	})
}

func registration(t *testing.T, addr string, id int64) fsm.JournalEntry {
	topics := []protocol.TopicConfig{{Name: "t"}, {Name: "u"}}
	r := &fsm.Registration{Cluster: "c", Broker: "b", Addr: addr, ID: id, HasTable: true, Topics: topics}
	return decoded(t, fsm.RegisterBroker(r))
}

func decoded(t *testing.T, command fsm.Proposal) fsm.JournalEntry {
	entry, err := fsm.DecodeJournalEntry(command.Encode(fsm.Level), 10)
	if err != nil {
		t.Fatal(err)
	}
	return entry
}

func replayed(state *fsm.State, entries ...fsm.JournalEntry) *fsm.State {
	return state.PreviewJournal(entries, func(fsm.JournalEntry, fsm.Result) {})
}

// TestBrokerWithANewIDIsProbed has a stored slave whose registration as master is replayed. It may have died since.
func TestBrokerWithANewIDIsProbed(t *testing.T) {
	group := []fsm.JournalEntry{registration(t, "master:1", 0), registration(t, "slave:1", 1)}
	stored := replayed(fsm.New().State(), group...)
	if probed := joiningOrLeaving(stored, group); len(probed) > 0 {
		t.Errorf("unchanged registrations cause the probes %v", probed)
	}
	promoted := registration(t, "slave:1", 0)
	if leaves, isProbed := joiningOrLeaving(stored, []fsm.JournalEntry{promoted})[promoted.Key]; !isProbed || leaves != nil {
		t.Error("the broker would displace the master without responding to a probe")
	}
}

// TestFormerRoleIsNotReplayed has a slave that was master for a while during the isolation of a peer.
func TestFormerRoleIsNotReplayed(t *testing.T) {
	asSlave, asMaster := registration(t, "slave:1", 1), registration(t, "slave:1", 0)
	stored := replayed(fsm.New().State(), registration(t, "master:1", 0), asSlave)
	end := decoded(t, fsm.RemoveBrokers([]fsm.Removal{{Key: asSlave.Key}}))
	for name, last := range map[string]fsm.JournalEntry{"demoted": asSlave, "stopped": end} {
		if replayed(stored, withoutFormerRoles([]fsm.JournalEntry{asMaster, last})...).Registered("c", "b", "master:1") == nil {
			t.Errorf("the stored master is displaced by a broker that has been %s", name)
		}
	}
}
