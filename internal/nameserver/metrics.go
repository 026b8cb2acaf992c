package nameserver

import (
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"namesrv/fsm"
)

const metricsNamespace = "namesrv"

// Collectors returns the Prometheus metrics of the name server. The caller adds them to a registry.
func (s *Service) Collectors() []prometheus.Collector {
	table := func(name, help string, value func(fsm.Counts) int) prometheus.Collector {
		return gaugeOf(name, help, func() float64 { return float64(value(s.Tables.State().Counts())) })
	}
	registrations := func(result string, n *atomic.Uint64) prometheus.Collector {
		return counterOf("registrations_total",
			"Broker registrations on this peer: unchanged (no write was needed), logged (the changes were written to "+
				"the Raft log) or refused (invalid or over a limit, but not \"busy\").",
			prometheus.Labels{"result": result}, n)
	}
	conflicts := func(result string, n *atomic.Uint64) prometheus.Collector {
		return counterOf("broker_id_conflicts_total",
			"Registrations on this peer that claimed the broker ID of another live address: "+
				"taken (by the new address) or ignored (the other address has a higher state version).",
			prometheus.Labels{"result": result}, n)
	}
	return []prometheus.Collector{
		table("topics", "Topics that have a route.", func(c fsm.Counts) int { return c.Topics }),
		table("queue_entries", "Number of queue entries in the routes: one per topic and broker group.",
			func(c fsm.Counts) int { return c.QueueEntries }),
		table("broker_groups", "Number of registered broker groups (distinct broker names).", func(c fsm.Counts) int { return c.Brokers }),
		table("broker_addresses", "Registered broker addresses.", func(c fsm.Counts) int { return c.Addresses }),
		table("kv_namespaces", "Number of KV namespaces.", func(c fsm.Counts) int { return c.Namespaces }),
		gaugeOf("broker_sessions", "Broker addresses that have a connection to this peer.", func() float64 { return float64(s.sessions.brokers.CountConnected()) }),
		counterOf("broker_questions_total",
			"Liveness probes that this peer sent to brokers. An overdue heartbeat from any broker triggers them.", nil,
			&s.sessions.brokers.Pings),
		registrations("logged", &s.registrations.Logged),
		registrations("unchanged", &s.registrations.Unchanged),
		registrations("refused", &s.registrations.Refused),
		conflicts("taken", &s.registrations.Conflicts.Taken),
		conflicts("ignored", &s.registrations.Conflicts.Ignored),
		counterOf("unconfirmed_answers_total",
			"Possibly stale responses, because the leader took more than 2 s or this peer was isolated.", nil, &s.Unconfirmed),
	}
}

// Stats contains the most important numbers of this peer, for status pages.
type Stats struct {
	Topics      int    // number of topics with a route
	Addresses   int    // number of registered broker addresses
	Sessions    int    // number of broker addresses that are connected to this peer
	Unconfirmed uint64 // number of responses from possibly stale tables since the start, because there was no leader
}

// Stats returns the current numbers of topics, brokers and connections.
func (s *Service) Stats() Stats {
	counts := s.Tables.State().Counts()
	return Stats{Topics: counts.Topics, Addresses: counts.Addresses, Sessions: s.sessions.brokers.CountConnected(), Unconfirmed: s.Unconfirmed.Load()}
}

func gaugeOf(name, help string, value func() float64) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: metricsNamespace, Name: name, Help: help}, value)
}

func counterOf(name, help string, labels prometheus.Labels, n *atomic.Uint64) prometheus.Collector {
	return prometheus.NewCounterFunc(prometheus.CounterOpts{Namespace: metricsNamespace, Name: name, Help: help, ConstLabels: labels},
		func() float64 { return float64(n.Load()) })
}
