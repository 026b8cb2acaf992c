package explain

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/findings"
	"namesrv/fsm/history"
	"namesrv/internal/visible"
)

// Explanation says whether programs can use a topic or broker group.
type Explanation struct {
	Answer   string    // whether programs can use the topic or broker group, in a sentence; "" if Problems says it
	Problems []Problem // what does not work
}

// Problem says what does not work, since when, why, and what to do. Names of brokers and topics in Title, Advice and
// Command are quoted for the shell.
type Problem struct {
	Title   string     // such as "broker-a has no master"
	Broker  string     // name of the broker group with the problem
	Change  *api.Event // the change that caused the problem; nil if the history does not contain it
	Advice  string     // what to do
	Command string     // shell command at the end of the advice; "" if there is none
}

// String returns the explanation as lines for a terminal.
func (e Explanation) String() string {
	var lines []string
	if e.Answer != "" {
		lines = append(lines, e.Answer)
	}
	for _, p := range e.Problems {
		if p.Change == nil {
			lines = append(lines, p.Title+" since before the start of the history.")
		} else {
			lines = append(lines, p.Title+" since "+p.Change.Time.Local().Format(time.DateTime)+".",
				"Change: "+visible.Text(p.Change.Title), "Reason: "+visible.Text(p.Change.Reason()))
		}
		lines = append(lines, strings.TrimSpace(p.Advice+" "+p.Command))
	}
	return strings.Join(lines, "\n")
}

// lastOf returns the last event for which isWanted returns true, or nil if there is none.
func lastOf(events []api.Event, isWanted func(api.Event) bool) *api.Event {
	for i, e := range slices.Backward(events) {
		if isWanted(e) {
			return &events[i]
		}
	}
	return nil
}

// topicRoute contains the fields of a topic's route that show whether programs can use the topic.
type topicRoute struct {
	Order   string `json:"orderTopicConf"`
	Brokers []struct {
		Name  string            `json:"brokerName"`
		Addrs map[string]string `json:"brokerAddrs"`
	} `json:"brokerDatas"`
	Queues []struct {
		Broker string `json:"brokerName"`
		Write  int    `json:"writeQueueNums"`
		Perm   int    `json:"perm"`
	} `json:"queueDatas"`
}

// Groups says what the route of a topic does not show about its broker groups.
type Groups struct {
	IsDrained func(broker string) bool

	// IsGone reports whether a group is not registered. It is needed only at a peer that is alone, which answers with the
	// stored route of a topic whose brokers are all gone. Otherwise, it can be nil.
	IsGone func(broker string) bool
}

// Topic says whether programs can use a topic, and if not, why. The given route is the result of admin.Routes.Route,
// or nil if the topic has no route. The events are the changes of the topic, oldest first.
func Topic(topic string, route json.RawMessage, events []api.Event, groups Groups) (e Explanation, err error) {
	if route == nil {
		return explainMissingTopic(topic, events), nil
	}
	var r topicRoute
	if err := json.Unmarshal(route, &r); err != nil {
		return e, fmt.Errorf("read the route: %w", err)
	}
	masters := make(map[string]string) // address of the master of each broker group, by broker name; "" if the group has no master
	for _, b := range r.Brokers {
		masters[b.Name] = b.Addrs["0"]
	}
	var usable []string
	for _, q := range r.Queues {
		broker := findings.Word(q.Broker)
		isChange := func(e api.Event) bool { return e.Kind != history.Broker }
		isRegistration := func(e api.Event) bool { return e.Broker == q.Broker && e.Kind == history.Broker }
		switch {
		case groups.IsGone != nil && groups.IsGone(q.Broker):
			e.Problems = append(e.Problems, Problem{Title: broker + " is gone", Broker: q.Broker, Change: lastOf(events, isRegistration),
				Advice: "Start it again. Clients still get the stored route, because this peer knows no other."})
		case masters[q.Broker] == "":
			e.Problems = append(e.Problems, Problem{Title: broker + " has no master", Broker: q.Broker, Change: lastOf(events, isRegistration), Advice: "Start it again."})
		case q.Write <= 0:
			e.Problems = append(e.Problems, Problem{Title: broker + " has no queues for messages to this topic", Broker: q.Broker,
				Change: lastOf(events, func(e api.Event) bool { return e.Broker == q.Broker && isChange(e) }), Advice: "To create 8 queues, run:",
				Command: fmt.Sprintf("mqadmin updateTopic %s %s -r 8 -w 8", findings.Option("-b", masters[q.Broker]), findings.Option("-t", topic))})
		case q.Perm&2 == 0:
			e.Problems = append(e.Problems, readOnly(broker+" accepts no messages for this topic", q.Broker, groups.IsDrained(q.Broker), events))
		default:
			usable = append(usable, broker)
		}
	}
	if order := explainOrder(topic, r.Order, masters, events); len(order) > 0 {
		usable, e.Problems = nil, append(e.Problems, order...)
	}
	e.Answer = fmt.Sprintf("Producers cannot send to %s.", findings.Word(topic))
	if len(usable) > 0 {
		e.Answer = fmt.Sprintf("Producers and consumers can use %s on %s.", findings.Word(topic), joinNames(usable))
	}
	return e, nil
}

// explainOrder returns a problem if the order configuration of a topic, such as "broker-a:4;broker-b:4", names no
// broker that has a master. Producers cannot send to the topic then, because they use only the brokers in the
// configuration.
func explainOrder(topic, order string, masters map[string]string, events []api.Event) []Problem {
	if order == "" {
		return nil
	}
	for entry := range strings.SplitSeq(order, ";") {
		if broker, _, _ := strings.Cut(entry, ":"); masters[broker] != "" {
			return nil
		}
	}
	name := findings.Word(topic)
	return []Problem{{Title: "The order configuration of " + name + " names no live broker", Change: lastOf(events, func(e api.Event) bool { return e.Kind == history.KV }),
		Advice: "Producers send only to the brokers in it. To remove it, run:", Command: findings.Command("namesrv kv delete", findings.OrderNamespace, topic)}}
}

func explainMissingTopic(topic string, events []api.Event) Explanation {
	last := lastOf(events, func(e api.Event) bool { return e.Kind != history.KV && slices.Contains(e.Topics, topic) })
	title := findings.Word(topic) + " has no route"
	create := "mqadmin updateTopic -n NAMESRV_ADDR -c CLUSTER " + findings.Option("-t", topic)
	switch {
	case last == nil && slices.ContainsFunc(events, func(e api.Event) bool { return e.MoreTopics > 0 }):
		return Explanation{Answer: title + ". One of the changes below may be the reason: the history names only some topics of brokers with many."}
	case last == nil:
		return Explanation{Answer: title + ", and the history does not contain the topic. Check its name, or create it with: " + create}
	}
	p := Problem{Title: title, Broker: last.Broker, Change: last, Advice: "To create the topic again, run:", Command: create}
	if last.Kind != history.Broker {
		return Explanation{Problems: []Problem{p}}
	}
	var brokers []string // brokers that had the topic, in the order of their first events
	for _, e := range events {
		if broker := findings.Word(e.Broker); e.Kind == history.Broker && slices.Contains(e.Topics, topic) && !slices.Contains(brokers, broker) {
			brokers = append(brokers, broker)
		}
	}
	p.Advice, p.Command = fmt.Sprintf("It was on %s. Start them: the topic returns as soon as one of them registers.", joinNames(brokers)), ""
	if len(brokers) == 1 {
		p.Advice = fmt.Sprintf("It was on %s (%s). Start %s: the topic returns as soon as this broker registers.", brokers[0], findings.Word(last.Address), brokers[0])
	}
	return Explanation{Problems: []Problem{p}}
}

// Broker says whether programs can use a broker group, and if not, why. The brokers come from admin.Brokers.Brokers.
// The events are the changes of the broker group, oldest first.
func Broker(name string, brokers []api.Broker, events []api.Event) Explanation {
	quoted := findings.Word(name)
	registered := lastOf(events, func(e api.Event) bool { return e.Broker == name && e.Kind == history.Broker })
	var group []api.Broker
	for _, b := range brokers {
		if b.Name == name {
			group = append(group, b)
		}
	}
	at := slices.IndexFunc(group, func(b api.Broker) bool { return b.ID == 0 })
	switch {
	case len(group) == 0 && registered == nil:
		return Explanation{Answer: quoted + " is not registered, and the history does not contain it. Check its name, and the setting namesrvAddr of the broker."}
	case len(group) == 0:
		return Explanation{Problems: []Problem{{Title: quoted + " is gone", Broker: name, Change: registered,
			Advice: "Start it again. If it runs, check whether it reaches the name servers."}}}
	case at < 0:
		lost := lastOf(events, func(e api.Event) bool { return e.Broker == name && strings.Contains(e.Title, " lost its master ") })
		return Explanation{Problems: []Problem{{Title: quoted + " has no master", Broker: name, Change: cmp.Or(lost, registered),
			Advice: "Producers cannot send to it, and consumers read from its slaves. Start the master again."}}}
	case group[at].WriteTopics == 0 && group[at].Topics > 0:
		stops := slices.DeleteFunc(slices.Clone(events), func(e api.Event) bool { return e.Kind != history.Permission && e.Kind != history.Drain })
		return Explanation{Problems: []Problem{readOnly(quoted+" accepts no messages", name, group[at].Drained, stops)}}
	}
	if group[at].HeartbeatMS < 0 {
		return Explanation{Answer: fmt.Sprintf("%s is in the routes, but its master %s is connected to no peer that answers. Check whether it runs.", quoted, findings.Word(group[at].Address))}
	}
	usable := "all its topics"
	if group[at].WriteTopics < group[at].Topics {
		usable = fmt.Sprintf("%d of its %d topics", group[at].WriteTopics, group[at].Topics)
	}
	return Explanation{Answer: fmt.Sprintf("%s works: its master is %s, and producers can send to %s.", quoted, findings.Word(group[at].Address), usable)}
}

// readOnly describes the problem of a broker that accepts no messages. The drain can be older than the events.
func readOnly(title, broker string, isDrained bool, events []api.Event) Problem {
	command, isCause := "add-write", func(kind string) bool { return kind != history.Broker && kind != history.Drain }
	if isDrained {
		command, isCause = "undrain", func(kind string) bool { return kind == history.Drain }
	}
	return Problem{Title: title, Broker: broker, Change: lastOf(events, func(e api.Event) bool { return e.Broker == broker && isCause(e.Kind) }),
		Advice: "To allow them again, run:", Command: findings.Command("namesrv broker "+command, broker)}
}

// joinNames joins the names of brokers for use in a sentence, such as "a, b and c". Of a long list, it returns only the
// first names and the number of the others.
func joinNames(names []string) string {
	const most = 5
	if more := len(names) - most; more > 0 {
		return fmt.Sprintf("%s and %d other brokers", strings.Join(names[:most], ", "), more)
	}
	if n := len(names) - 1; n > 0 {
		return strings.Join(names[:n], ", ") + " and " + names[n]
	}
	return names[0]
}
