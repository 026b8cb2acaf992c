package cluster

import (
	"errors"
	"sync/atomic"
	"time"

	"namesrv/cluster/internal/checksum"

	"math"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

const metricsPrefix = "namesrv_"

// Buckets of the histograms, in seconds. A read-index round and a write to the log usually take less than a
// millisecond, and applying a log entry takes microseconds. A round fails after one second with the LAN profile, and a
// write counts as hanging after ten seconds.
var (
	waitBuckets  = prometheus.ExponentialBuckets(100e-6, 2.5, 13) // buckets for durations from 0.1 ms to 6 s
	applyBuckets = prometheus.ExponentialBuckets(2e-6, 4, 10)     // buckets for durations from 2 µs to 0.5 s
)

// counters are the metrics of one Node, except for its gauges. Raft's own metrics are not used, because
// all nodes in a process would share them.
type counters struct {
	leadership prometheus.Counter // how often this node became or ceased to be the leader
	leaders    prometheus.Counter // how often the leadership moved to another member
	lastLeader atomic.Value       // raft.ServerID of the last known leader
	elections  prometheus.Counter
	heartbeats prometheus.Counter // number of Raft heartbeats that this node sent as the leader and that a member did not answer
	forwarded  prometheus.Counter
	compared   prometheus.Counter // comparisons of checksums in which this node took part

	proposals    *prometheus.CounterVec
	proposalTime prometheus.Observer

	asLeader, asFollower roundMetrics
	applyWait            prometheus.Observer
	applied              prometheus.Observer
	writes               *prometheus.HistogramVec // duration of writes to the disk, by kind of write

	registry *prometheus.Registry
}

// roundMetrics are the metrics of read-index rounds.
type roundMetrics struct {
	calls    prometheus.Counter
	failures prometheus.Counter
	duration prometheus.Observer
}

func (m roundMetrics) update(calls int, took time.Duration, err error) {
	m.calls.Add(float64(calls))
	m.duration.Observe(took.Seconds())
	if err != nil {
		m.failures.Inc()
	}
}

func newCounters() *counters {
	c := &counters{registry: prometheus.NewRegistry()}
	metrics := promauto.With(prometheus.WrapRegistererWithPrefix(metricsPrefix, c.registry))
	counter := func(name, help string) prometheus.Counter {
		return metrics.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	counters := func(name, help, label string) *prometheus.CounterVec {
		return metrics.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{label})
	}
	histogram := func(name, help string, buckets []float64) prometheus.Histogram {
		return metrics.NewHistogram(prometheus.HistogramOpts{Name: name, Help: help, Buckets: buckets})
	}
	histograms := func(name, help, label string) *prometheus.HistogramVec {
		return metrics.NewHistogramVec(prometheus.HistogramOpts{Name: name, Help: help, Buckets: waitBuckets}, []string{label})
	}
	c.leadership = counter("raft_leadership_changes_total", "Times this peer gained or lost leadership.")
	c.leaders = counter("raft_leader_changes_total", "Leader changes seen by this peer, including its own elections.")
	c.elections = counter("raft_elections_total", "Times this peer was a candidate in an election.")
	c.heartbeats = counter("raft_heartbeat_failures_total", "Failed heartbeats sent by this peer as the leader.")
	c.forwarded = counter("forwarded_commands_total", "Commands that this peer forwarded to the leader.")
	c.compared = counter("table_comparisons_total", "Checksum verifications in which this peer compared its tables "+
		"with at least one other peer.")

	c.proposals = counters("proposals_total", "Writes proposed on this peer: done, no_leader (not committed), "+
		"unknown (may be committed), too_large, too_new (needs a higher feature level) or other (mostly timeouts).", "result")
	for _, result := range []string{"done", "unknown", "no_leader", "too_large", "too_new", "other"} {
		c.proposals.WithLabelValues(result) // monitoring sees 0 before the first change
	}
	c.proposalTime = histogram("proposal_seconds", "Latency of writes on this peer, from proposal to local apply.",
		waitBuckets)

	calls := counters("read_index_calls_total", "Reads and broker re-registrations that waited for a read index.", "by")
	failures := counters("read_index_round_failures_total",
		"Read-index rounds that failed. Each election causes some.", "by")
	durations := histograms("read_index_round_seconds", "Duration of a read-index round.", "by")
	by := func(role string) roundMetrics {
		return roundMetrics{calls.WithLabelValues(role), failures.WithLabelValues(role), durations.WithLabelValues(role)}
	}
	c.asLeader, c.asFollower = by("leader"), by("follower")
	c.applyWait = histogram("apply_wait_seconds", "Time that linearizable reads waited for this peer to apply the "+
		"log up to the read index.", waitBuckets)

	c.applied = histogram("apply_seconds", "Time to apply one log entry to the tables.", applyBuckets)
	c.writes = histograms("log_write_seconds", "Latency of writes to raft.db, including fsync: append and truncate "+
		"change log entries; term and state store terms and votes.", "op")
	for _, op := range []string{"append", "truncate", "state", "term"} {
		c.writes.WithLabelValues(op)
	}
	return c
}

// observe counts elections, changes of the leader, and Raft heartbeats that a member has not answered. It is a
// raft.FilterFn, and Raft waits until it returns.
func (c *counters) observe(o *raft.Observation) bool {
	switch event := o.Data.(type) {
	case raft.LeaderObservation:
		if id := event.LeaderID; id != "" && c.lastLeader.Swap(id) != id {
			c.leaders.Inc()
		}
	case raft.RaftState:
		if event == raft.Candidate {
			c.elections.Inc()
		}
	case raft.FailedHeartbeatObservation:
		c.heartbeats.Inc()
	}
	return false
}

// ObserveRound implements reads.Metrics.
func (c *counters) ObserveRound(asLeader bool, reads int, took time.Duration, err error) {
	if asLeader {
		c.asLeader.update(reads, took, err)
	} else {
		c.asFollower.update(reads, took, err)
	}
}

// ObserveApplyWait implements reads.Metrics.
func (c *counters) ObserveApplyWait(took time.Duration) { c.applyWait.Observe(took.Seconds()) }

// CountForwarded implements writes.Metrics.
func (c *counters) CountForwarded() { c.forwarded.Inc() }

// ObserveProposal implements writes.Metrics.
func (c *counters) ObserveProposal(began time.Time, err error) {
	result := "other"
	switch {
	case err == nil:
		result = "done"
		c.proposalTime.Observe(time.Since(began).Seconds())
	case errors.Is(err, ErrUnknownOutcome):
		result = "unknown"
	case errors.Is(err, ErrNoLeader):
		result = "no_leader"
	case errors.Is(err, ErrTooLarge):
		result = "too_large"
	case errors.Is(err, ErrTooNew):
		result = "too_new"
	}
	c.proposals.WithLabelValues(result).Inc()
}

// countWrite updates the metrics after a write to the log file.
func (c *counters) countWrite(op string, took time.Duration) {
	c.writes.WithLabelValues(op).Observe(took.Seconds())
}

// addGauges adds metrics that show the status of the node at the time of a scrape.
func (c *counters) addGauges(status func() Status, comparison func() checksum.Result) {
	metrics := promauto.With(prometheus.WrapRegistererWithPrefix(metricsPrefix, c.registry))
	add := func(name, help string, value func(s *Status) float64) {
		metrics.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 {
			s := status()
			return value(&s)
		})
	}
	add("raft_term", "Current Raft term.", func(s *Status) float64 { return float64(s.Term) })
	add("raft_last_log_index", "Index of the last entry in this peer's log.", func(s *Status) float64 { return float64(s.LastIndex) })
	add("raft_commit_index", "Index of the last entry known to be committed.", func(s *Status) float64 { return float64(s.Commit) })
	add("raft_applied_index", "Index of the last entry that this peer has applied to its tables.", func(s *Status) float64 { return float64(s.Applied) })
	add("raft_apply_lag", "Committed entries that this peer has not applied yet.", func(s *Status) float64 { return float64(s.Commit - min(s.Applied, s.Commit)) })
	add("raft_apply_queue", "Batches of committed entries waiting to be applied.",
		func(s *Status) float64 { return float64(s.applyQueue) })
	add("raft_snapshot_index", "Index of the last entry in this peer's newest snapshot, or 0.", func(s *Status) float64 { return float64(s.Snapshot) })
	add("raft_log_file_bytes", "Size of raft.db.", func(s *Status) float64 { return float64(s.LogBytes) })
	add("raft_last_contact_seconds",
		"Time since the last message from the leader; 0 on the leader, NaN before the first message.", lastContactSeconds)
	add("raft_is_leader", "1 while this peer is the leader and has applied all entries of earlier terms.",
		func(s *Status) float64 { return oneIf(s.isLeader) })
	add("raft_has_leader", "1 if this peer currently has a leader, else 0.",
		func(s *Status) float64 { return oneIf(s.Leader != "") })
	add("raft_members", "Voting and non-voting members in the latest Raft configuration; 0 while this peer is not one.",
		func(s *Status) float64 { return float64(s.Members) })
	add("raft_voters", "Voting members in the latest Raft configuration.",
		func(s *Status) float64 { return float64(s.Voters) })
	add("raft_replicas", "Number of non-voting replicas in the cluster.",
		func(s *Status) float64 { return float64(s.Replicas) })
	add("raft_is_voter", "1 while this peer is a voter, else 0.", func(s *Status) float64 { return oneIf(s.isVoter) })
	add("raft_is_replica", "1 while this peer is a non-voting replica, else 0.",
		func(s *Status) float64 { return oneIf(s.IsReplica) })
	add("raft_replica_lag", "Log entries that the slowest replica lacks (all, if it has not responded); 0 except on the leader.",
		func(s *Status) float64 { return float64(s.replicaLag) })
	add("feature_level", "Feature level of the cluster.",
		func(s *Status) float64 { return float64(s.FeatureLevel) })
	add("alone", "1 while this peer is isolated and its tables may be stale, else 0.",
		func(s *Status) float64 { return oneIf(s.Isolation != nil) })
	add("linearizable", "1 while a leader is reachable; 0 while reads return possibly stale data or an error.",
		func(s *Status) float64 { return oneIf(s.Linearizable) })
	addComparisonGauges(metrics, comparison)
}

// addComparisonGauges adds metrics that show the result of [Node.Comparison].
func addComparisonGauges(metrics promauto.Factory, comparison func() checksum.Result) {
	add := func(name, help string, value func(ChecksumResult) float64) {
		metrics.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return value(ChecksumResult(comparison())) })
	}
	add("tables_differ", "1 while members are known to have different tables at the same log index, else 0.", func(c ChecksumResult) float64 { return oneIf(c.Disputed || len(c.Outvoted) > 0) })
	add("tables_not_compared", "Number of members that did not take part in the last checksum verification.",
		func(c ChecksumResult) float64 { return float64(c.NotCompared) })
	add("tables_compared_index", "Log index of the last checksum verification; 0 if no two members were compared.",
		func(c ChecksumResult) float64 { return float64(c.Index) })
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
