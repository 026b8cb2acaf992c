package cluster

import (
	"math"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Collector returns the metrics of this node, so that the caller can add them to its own registry.
func (n *Node) Collector() prometheus.Collector { return n.metrics.registry }

// addGauges adds metrics that show the status of the node at the time of a scrape.
func (n *Node) addGauges() {
	metrics := promauto.With(prometheus.WrapRegistererWithPrefix(metricsPrefix, n.metrics.registry))
	add := func(name, help string, value func(s *Status) float64) {
		metrics.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 {
			s := n.Status()
			return value(&s)
		})
	}
	add("raft_term", "Current Raft term.", func(s *Status) float64 { return float64(s.Term) })
	add("raft_last_log_index", "Index of the last entry in this peer's log.", func(s *Status) float64 { return float64(s.LastIndex) })
	add("raft_commit_index", "Index of the last entry known to be committed.", func(s *Status) float64 { return float64(s.Commit) })
	add("raft_applied_index", "Index of the last entry that this peer has applied to its tables.", func(s *Status) float64 { return float64(s.Applied) })
	add("raft_apply_lag", "Committed entries that this peer has not applied yet.", func(s *Status) float64 { return float64(s.Commit - min(s.Applied, s.Commit)) })
	add("raft_apply_queue", "Batches of committed entries that wait to be applied.", func(s *Status) float64 { return float64(s.applyQueue) })
	add("raft_snapshot_index", "Index of the last entry in this peer's newest snapshot.", func(s *Status) float64 { return float64(s.Snapshot) })
	add("raft_log_file_bytes", "Size of the Raft log file.", func(s *Status) float64 { return float64(s.LogBytes) })
	add("raft_last_contact_seconds", "Time since the last message of the leader; 0 at the leader, NaN before the first message.", lastContactSeconds)
	add("raft_is_leader", "1 while this peer is the leader, else 0.", func(s *Status) float64 { return oneIf(s.isLeader) })
	add("raft_has_leader", "1 while this peer knows a leader, else 0.", func(s *Status) float64 { return oneIf(s.Leader != "") })
	add("raft_members", "Members of the newest configuration, with and without a vote.", func(s *Status) float64 { return float64(s.Members) })
	add("raft_voters", "Voting members of the newest configuration.", func(s *Status) float64 { return float64(s.Voters) })
	add("feature_level", "Feature level of the group: log entries that need a higher one are refused.", func(s *Status) float64 { return float64(s.FeatureLevel) })
	add("linearizable", "1 while a leader can be reached, else 0: answers then come from the last known state.", func(s *Status) float64 { return oneIf(s.Linearizable) })
	n.addComparisonGauges(metrics)
}

// addComparisonGauges adds metrics that show the result of [Node.Comparison].
func (n *Node) addComparisonGauges(metrics promauto.Factory) {
	add := func(name, help string, value func(Comparison) float64) {
		metrics.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return value(n.Comparison()) })
	}
	add("tables_differ", "1 while members are known to have different tables at the same log index, else 0.", func(c Comparison) float64 { return oneIf(c.Disputed || len(c.Outvoted) > 0) })
	add("tables_not_compared", "Members whose tables were not part of the last comparison.", func(c Comparison) float64 { return float64(c.NotCompared) })
	add("tables_compared_index", "Log index of the last comparison of the tables.", func(c Comparison) float64 { return float64(c.Index) })
}

// lastContactSeconds returns the time since the last message of the leader. Before the first
// message it returns NaN, which triggers no alert.
func lastContactSeconds(s *Status) float64 {
	if s.LastContact < 0 {
		return math.NaN()
	}
	return s.LastContact.Seconds()
}

func oneIf(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
