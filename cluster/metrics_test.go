package cluster

import (
	"testing"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
)

// metricValues returns the metrics of a node. Each key is the name of a metric, or "name label" if the metric has a
// label. The value of a histogram is its number of observations.
func metricValues(t *testEnv, n *testNode) map[string]float64 {
	t.Helper()
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(n.Collector())
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	values := make(map[string]float64)
	for _, family := range families {
		for _, m := range family.Metric {
			name := family.GetName()
			for _, label := range m.Label {
				name += " " + label.GetValue()
			}
			values[name] = m.GetGauge().GetValue() + m.GetCounter().GetValue() + float64(m.GetHistogram().GetSampleCount())
		}
	}
	return values
}

func TestMetricsBelongToTheirNode(t *testing.T) {
	simulate(t, func(t *testEnv) {
		nodes := three(t)
		leader, followers := leaderOf(t, nodes...)
		follower := followers[0]
		eventually(t, "all addresses are announced", func() bool { // the follower counts its announcement only when it has the response
			return len(leader.Node.applier.Now().Peers) == 3 && metricValues(t, follower)["namesrv_forwarded_commands_total"] > 0
		})
		before, beforeAtLeader := metricValues(t, follower), metricValues(t, leader)
		propose(t, follower, "a")
		if _, err := follower.ReadIndex(soon(t)); err != nil {
			t.Fatal(err)
		}
		after, afterAtLeader := metricValues(t, follower), metricValues(t, leader)
		moved := func(name string) (float64, float64) {
			return after[name] - before[name], afterAtLeader[name] - beforeAtLeader[name]
		}
		for name, want := range map[string][2]float64{ // expected increase of each metric at the follower and at the leader
			"namesrv_forwarded_commands_total": {1, 0},
			"namesrv_proposals_total done":     {1, 0},
			"namesrv_proposal_seconds":         {1, 0},
			"namesrv_raft_elections_total":     {0, 0},
		} {
			if here, there := moved(name); here != want[0] || there != want[1] {
				t.Errorf("%s moved by %v at the follower and %v at the leader, want %v", name, here, there, want)
			}
		}
		for _, name := range []string{"namesrv_read_index_calls_total follower", "namesrv_read_index_round_seconds follower", "namesrv_log_write_seconds append", "namesrv_apply_seconds"} {
			// A duration is recorded after the work, when the caller may already have its response.
			eventually(t, name+" has moved at the follower", func() bool { return metricValues(t, follower)[name] > before[name] })
		}
		for name, want := range map[string]float64{
			"namesrv_raft_is_leader": 0, "namesrv_raft_has_leader": 1, "namesrv_raft_voters": 3, "namesrv_raft_members": 3, "namesrv_raft_apply_lag": 0, "namesrv_linearizable": 1,
		} {
			if after[name] != want {
				t.Errorf("%s is %v at the follower, want %v", name, after[name], want)
			}
		}
		if afterAtLeader["namesrv_raft_leader_changes_total"] < 1 || afterAtLeader["namesrv_raft_elections_total"] < 1 || after["namesrv_raft_log_file_bytes"] == 0 {
			t.Errorf("at the leader: %v", afterAtLeader)
		}
	})
}

func TestMetricsOfAFailedProposal(t *testing.T) {
	simulate(t, func(t *testEnv) {
		n := single(t)
		if _, err := n.Propose(soon(t), make([]byte, MaxCommand+1)); err == nil {
			t.Fatal("a command that is too large was taken")
		}
		got := metricValues(t, n)
		if got["namesrv_proposals_total too_large"] != 1 || got["namesrv_proposals_total done"] != 0 {
			t.Errorf("%v", got)
		}
	})
}

// TestLeaderChangesAreThoseOfAnotherLeader promises that the metric for changes of the leader does not increase if the
// same leader returns after a time without a leader.
func TestLeaderChangesAreThoseOfAnotherLeader(t *testing.T) {
	c := newCounters()
	for _, id := range []raft.ServerID{"n1", "", "n1", "n2", "", "n1", ""} {
		c.observe(&raft.Observation{Data: raft.LeaderObservation{LeaderID: id}})
	}
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(c.leaders)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	if got := families[0].Metric[0].GetCounter().GetValue(); got != 3 {
		t.Errorf("%v leaders counted, want 3", got)
	}
}
