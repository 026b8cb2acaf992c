package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"namesrv/admin/api"
)

func (p *fakePeer) clusterRoutes() fakeRoutes {
	resize := func(outcome string, before, after int) fakeRoute {
		return func(r *http.Request) any { return fakeChange(r.PathValue("id"), outcome, before, after) }
	}
	return fakeRoutes{
		"GET /v1/status": func(*http.Request) any {
			return api.Status{ID: "n1", State: "follower", Term: 3, Leader: p.leader, Cluster: p.uuid,
				Started: time.Unix(1700000000, 0).UTC(), Ready: len(p.notReady) == 0, NotReady: p.notReady}
		},
		"GET /v1/health":   always(&p.health),
		"GET /v1/findings": always(&p.findings),
		"GET /v1/verdict":  always(api.Verdict{Level: api.Good, Text: "Serving, no problems found"}),
		"GET /v1/members":  p.listMembers,
		"POST /v1/members": withBody(p.join),
		"DELETE /v1/members/{id}": func(r *http.Request) any {
			p.removals.Add(1)
			return fakeChange(r.PathValue("id"), api.OutcomeRemoved, 3, 2)
		},
		"POST /v1/members/{id}/promote": resize(api.OutcomePromoted, 2, 3),
		"POST /v1/members/{id}/demote":  resize(api.OutcomeDemoted, 4, 3),
		"POST /v1/leader": withBody(func(_ *http.Request, body api.TransferBody) any {
			return api.Change{ID: body.To, Outcome: api.OutcomeLeads}
		}),
	}
}

func fakeChange(id, outcome string, before, after int) api.Change {
	change := api.Change{ID: id, Member: id + "-6c", Outcome: outcome, VotersBefore: before, VotersAfter: after,
		MajorityBefore: before/2 + 1, MajorityAfter: after/2 + 1, Reachable: after}
	if after%2 == 0 {
		change.Warnings = []string{"use an odd number"}
	}
	return change
}

func (p *fakePeer) listMembers(*http.Request) any {
	if p.joined != "" {
		return []api.Member{{ID: p.joined, Member: p.joined + "-6c", Peer: "ns4:9875", Voter: !p.slowVote, Reachable: true}}
	}
	if p.members != nil {
		return p.members
	}
	return []api.Member{
		{ID: "n1", Member: "n1-3f", Peer: "ns1:9875", Client: "ns1:9876", Voter: true, Leader: true, Reachable: true, LastIndex: 9},
		{ID: "n2", Member: "n2-4a", Peer: "ns2:9875", Voter: true, LastIndex: 7, Lag: 2},
		{ID: "n3", Member: "n3-5b", Peer: "ns3:9875"},
	}
}

func (p *fakePeer) join(_ *http.Request, req api.JoinRequest) any {
	if p.onJoin != nil {
		if err := p.onJoin(req); err != nil {
			return err
		}
	}
	p.joined = req.ID
	if p.wasMember {
		return api.Change{ID: req.ID, Member: req.ID + "-6c", Outcome: api.OutcomeMember}
	}
	change := fakeChange(req.ID, api.OutcomeAdded, 3, 4)
	change.Replica = req.Replica
	return change
}

func (p *fakePeer) kvRoutes() fakeRoutes {
	return fakeRoutes{
		"GET /v1/kv": always(&p.kv),
		"GET /v1/kv/{ns}": func(r *http.Request) any {
			if values, found := p.kv[r.PathValue("ns")]; found {
				return values
			}
			return absent("no namespace %q", r.PathValue("ns"))
		},
		"GET /v1/kv/{ns}/{key}": func(r *http.Request) any {
			ns, key := r.PathValue("ns"), r.PathValue("key")
			if value, found := p.kv[ns][key]; found {
				return api.KV{Namespace: ns, Key: key, Value: value}
			}
			return absent("no key %q in namespace %q", key, ns)
		},
		"PUT /v1/kv/{ns}/{key}": withBody(func(r *http.Request, body api.PutBody) any {
			if err := p.put(api.KV{Namespace: r.PathValue("ns"), Key: r.PathValue("key"), Value: *body.Value}); err != nil {
				return err
			}
			return nil
		}),
		"DELETE /v1/kv/{ns}/{key}": func(r *http.Request) any {
			delete(p.kv[r.PathValue("ns")], r.PathValue("key"))
			return nil
		},
		"POST /v1/kv": withBody(func(_ *http.Request, batch api.KVBatch) any {
			var result api.KVBatchResult
			for _, e := range batch.Entries {
				result.Errors = append(result.Errors, p.put(e))
			}
			return result
		}),
		"POST /v1/preview": withBody(func(_ *http.Request, batch api.KVBatch) any {
			all := p.outage
			for _, e := range batch.Entries {
				moves := p.moves[api.Operation{Action: api.ActionSetOrder, Name: e.Key, Value: e.Value}]
				all.Ordered, all.Unknown = append(all.Ordered, moves.Ordered...), append(all.Unknown, moves.Unknown...)
			}
			return all
		}),
		"GET /v1/preview": func(r *http.Request) any {
			if p.previewErr != nil {
				return p.previewErr
			}
			return p.preview(r)
		},
	}
}

func (p *fakePeer) preview(r *http.Request) api.Preview {
	op := api.Operation{Action: api.Action(r.FormValue("action")), Name: r.FormValue("name"), Value: r.FormValue("value")}
	preview := p.outage
	preview.KeyMoves = p.moves[op]
	return preview
}

func (p *fakePeer) put(e api.KV) *api.Error {
	p.putting.Lock()
	defer p.putting.Unlock()
	if e.Key == p.refusedKey && e.Key != "" {
		return &api.Error{Kind: api.KindRefused, Message: "the tables are full"}
	}
	if p.kv[e.Namespace] == nil {
		p.kv[e.Namespace] = make(map[string]string)
	}
	p.kv[e.Namespace][e.Key] = e.Value
	return nil
}

func (p *fakePeer) topicRoutes() fakeRoutes {
	undelete := func(state api.UndeleteState) fakeRoute {
		return func(r *http.Request) any {
			if r.PathValue("topic") == "crashing" && r.Method == http.MethodPost {
				panic(http.ErrAbortHandler)
			}
			return fakeUndeletion(r.PathValue("topic"), state)
		}
	}
	return fakeRoutes{
		"GET /v1/topics":        always([]string{"TopicA", "bad\x1b[2Jname"}),
		"GET /v1/system-topics": always(&p.system),
		"GET /v1/topic-types": func(r *http.Request) any {
			if topic := r.FormValue("topic"); topic != "" && topic != "TopicA" {
				return []api.TopicType{}
			}
			return []api.TopicType{{Name: "TopicA", Type: "FIFO"}}
		},
		"GET /v1/topics/{topic}/route":              fakeTopicRoute,
		"GET /v1/views/{view}/topics/{topic}/route": fakeTopicRoute,
		"GET /v1/topics/{topic}/explanation": func(*http.Request) any {
			none := &api.Usability{Works: "none"}
			return api.Diagnosis{Findings: p.findings, Events: p.events, Sending: none, Reading: none}
		},
		"DELETE /v1/topics/{topic}": func(r *http.Request) any {
			p.kv["deleted"] = map[string]string{r.PathValue("topic"): r.FormValue("cluster")}
			return nil
		},
		"GET /v1/topics/{topic}/undelete":  undelete(api.UndeletePending),
		"POST /v1/topics/{topic}/undelete": undelete(api.UndeleteCreated),
		"GET /v1/clients":                  func(r *http.Request) any { return fakeClients(r.FormValue("topic")) },
		"GET /v1/unknown-topics":           always(fakeClients("Typo")),
		"GET /v1/unused-topics": func(r *http.Request) any {
			if period, _ := time.ParseDuration(r.FormValue("period")); period > time.Hour {
				return api.UnusedTopics{Unsure: []api.Unsure{{Peer: "n2", WatchedMS: 60_000}}}
			}
			return api.UnusedTopics{Topics: []string{"TopicA"}}
		},
	}
}

func fakeTopicRoute(r *http.Request) any {
	if topic := r.PathValue("topic"); topic != "%RETRY%g/中" {
		return absent("no route for topic %q", topic)
	}
	return json.RawMessage(`{"brokerDatas":[{"brokerAddrs":{"10":"h:3","2":"h:2","0":"h:1"},"brokerName":"broker-a","cluster":"C"}],` +
		`"queueDatas":[{"brokerName":"broker-a","perm":4,"readQueueNums":8,"writeQueueNums":6,"topicSysFlag":0}]}`)
}

func fakeClients(topic string) api.ClientList {
	topics := []string{"TopicA", "TopicB", "TopicC", "TopicD"}
	if topic != "" {
		topics = []string{topic}
	}
	return api.ClientList{
		Clients: []api.RouteClient{{Address: "h:4242", Language: "JAVA", Version: "5.5.0", Peer: "n1", Connected: true, LastRequestMS: 5000, Topics: topics}},
		Peers:   []api.Watching{{Peer: "n1", Answered: true, Since: time.Date(2026, 1, 2, 3, 4, 5, 0, time.Local)}, {Peer: "n2"}},
	}
}

func (p *fakePeer) brokerRoutes() fakeRoutes {
	return fakeRoutes{
		"GET /v1/brokers": func(*http.Request) any {
			switch {
			case p.brokers == nil:
				return []api.Broker{fakeBroker("broker-a", "h:1")}
			case p.brokersErr != nil:
				return p.brokersErr
			}
			return p.brokers
		},
		"GET /v1/brokers/{name}/explanation": func(*http.Request) any {
			return api.Diagnosis{Findings: p.findings, Events: p.events, State: api.BrokerUnknown}
		},
		"GET /v1/stopped-brokers": always([]api.StoppedBroker{}),
		"DELETE /v1/brokers/{address}": func(r *http.Request) any {
			return []api.Broker{fakeBroker(r.FormValue("broker"), r.PathValue("address"))}
		},
		"POST /v1/brokers/{name}/wipe-write": always(api.CountBody{Count: 3}),
		"POST /v1/brokers/{name}/add-write":  always(api.CountBody{Count: 4}),
		"GET /v1/brokers/{name}/drain":       always(&p.effect),
		"POST /v1/brokers/{name}/drain": func(*http.Request) any {
			p.drains.Add(1)
			return api.Drained{Index: 7}
		},
		"POST /v1/brokers/{name}/undrain": always(nil),
		"GET /v1/brokers/{name}/writers": func(r *http.Request) any {
			return api.Writers{Clients: 2, Undrained: r.PathValue("name") == "undrained"}
		},
		"GET /v1/brokers/{name}/restore-topics":                          always(&p.plan),
		"POST /v1/brokers/{name}/restore-topics":                         p.restoreTopics,
		"POST /v1/brokers/{name}/restore-topics/perm/{perm}":             p.restoreTopics,
		"POST /v1/brokers/{name}/restore-topics/type/{type}":             p.restoreTopics,
		"POST /v1/brokers/{name}/restore-topics/perm/{perm}/type/{type}": p.restoreTopics,

		"POST /v1/brokers/{name}/forget-topics": func(*http.Request) any { return api.CountBody{Count: p.lost} },
		"GET /v1/replicas": func(*http.Request) any {
			return []api.ReplicaGroup{{Name: "b", Master: 2, MasterEpoch: 3, SyncEpoch: 5, Wait: p.wait, Replicas: []api.Replica{
				{ID: 1, Address: "h:1"}, {ID: 2, Address: "h:2", Alive: true, InSync: true}}}}
		},
		"POST /v1/replicas/{name}/master/{id}": always(nil),
		"DELETE /v1/replicas/{name}":           always(nil),
	}
}

func (p *fakePeer) restoreTopics(r *http.Request) any {
	perm, _ := strconv.Atoi(r.PathValue("perm"))
	groups := strings.Join(r.URL.Query()["group"], ",")
	p.options = api.RestoreTopicsOptions{Perm: perm, Type: r.PathValue("type"), Groups: groups}
	done := api.RestoredTopics{Created: min(p.lost, 2)}
	p.lost -= done.Created
	if done.Left = p.lost; r.PathValue("name") == "refusing" {
		done.RestoreReport = new(api.RestoreReport)
		done.Refused = []api.RefusedWrite{{Kind: "topic", Name: "t4", Reason: "not allowed"}}
		done.PositionedGroups, done.Warnings = []string{"billing"}, []string{"the peers lack a right"}
	}
	return done
}

func (p *fakePeer) otherRoutes() fakeRoutes {
	return fakeRoutes{
		"GET /v1/config": p.settings,
		"PATCH /v1/config": withBody(func(_ *http.Request, changes map[string]string) any {
			p.set = changes
			return nil
		}),
		"GET /v1/events": func(*http.Request) any {
			return api.Events{Events: p.events, More: p.hasMoreEvents, FormerBrokers: p.formerBrokers}
		},
		"GET /v1/snapshot":              func(*http.Request) any { return p.snapshot },
		"PUT /v1/snapshot":              p.restore,
		"GET /v1/snapshot/restore":      always(api.RestoreState{}),
		"GET /v1/access":                always(fakeOverview()),
		"PUT /v1/access":                always(api.AppliedPolicy{}),
		"DELETE /v1/access":             always(nil),
		"GET /v1/views":                 always(fakeViews),
		"PUT /v1/views/{view}/{key}":    always(nil),
		"DELETE /v1/views/{view}/{key}": always(nil),
		"DELETE /v1/views/{view}":       always(nil),
	}
}

func (p *fakePeer) settings(*http.Request) any {
	list := []api.Setting{{Name: "listenPort", Value: "9876", Next: "9876"}, {Name: "orderMessageEnable", Value: "true", Next: "true", Shared: true},
		{Name: "productEnvName", Value: "center", Next: "center"}}
	for i := range list {
		if value, set := p.set[list[i].Name]; set {
			list[i].Next = value
			if list[i].Shared {
				list[i].Value = value
			}
		}
	}
	return list
}

func (p *fakePeer) restore(r *http.Request) any {
	query := r.URL.Query()
	if query.Get("cluster") != p.uuid && query.Get("force") != "true" {
		const text = "refused: the snapshot is from cluster %q, but this is cluster %q: use --force to restore it anyway"
		return &api.Error{Kind: api.KindRefused, Message: fmt.Sprintf(text, query.Get("cluster"), p.uuid)}
	}
	data, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	p.restored = data
	return api.Restored{ID: query.Get("id"), Addresses: 1, RoutesLeftOut: p.largeTopics}
}
