package explain

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm/history"
	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/util/shell"
)

// NoRoute says what to do about a topic without a route if there is no event history.
func NoRoute(topic string, f Facts) string {
	return cmp.Or(f.builtInAdvice(topic),
		"Check its name, and that its brokers are running. If the topic is new, create it with: "+f.createCommand(topic))
}

// clusters is like Facts.Fleet, with a placeholder for unknown name servers.
func (f Facts) clusters() (nameServers string, clusters []string) {
	if f.Fleet != nil {
		nameServers, clusters = f.Fleet()
	}
	return cmp.Or(nameServers, "NAMESRV_ADDR"), clusters
}

// createCommand has a placeholder that brokers reject, so that pasting it cannot create a topic of the wrong type.
func (f Facts) createCommand(topic string) string {
	note := " # replace TYPE with NORMAL, FIFO, DELAY or TRANSACTION (omit -a on RocketMQ 4.9); " +
		"add -o true for an ordered topic"
	nameServers, clusters := f.clusters()
	slices.Sort(clusters)
	if clusters = slices.Compact(clusters); len(clusters) > 1 {
		note += "; to list other clusters, run: namesrv broker list"
	}
	return fmt.Sprintf("mqadmin updateTopic %s %s %s -a +message.type=TYPE%s",
		shell.Option("-n", nameServers),
		shell.Option("-c", append(clusters, "DefaultCluster")[0]), shell.Option("-t", topic), note)
}

func (f Facts) missingTopic(topic string) Explanation {
	last := f.lastChangeOf(topic)
	restore := f.last(func(e api.Event) bool { return e.Kind == history.Table })
	title := shell.Word(topic) + " has no route"
	if f.HasStoredRoute {
		title = shell.Word(topic) + " has no live broker"
	}
	gone, builtIn := f.goneWith(topic, last), f.builtInAdvice(topic)
	mistake := sync.OnceValue(func() string { return f.typoAdvice(topic) })
	switch {
	case f.has(findings.RegistrationRefused) && last == nil && len(f.FormerBrokers) == 0 && builtIn == "":
		return f.explanation(title + ". It may be on a broker whose registration is refused.")
	case f.blocksAny("broker"):
		return f.explanation(title + ".")
	case len(f.FormerBrokers) > 0:
		return f.explanation("", goneNote(title, f.FormerBrokers, last))
	case builtIn != "" && last != nil && last.Kind == history.Topic:
		return f.explanation("", Note{Title: title, Change: last, Advice: builtIn})
	case builtIn != "" && len(gone) == 0:
		return f.explanation(title + ". " + builtIn)
	case last == nil && mistake() != "":
		return f.explanation(title + ". " + mistake())
	case last == nil && restore != nil && time.Since(restore.Time) < registrationTime:
		return f.explanation("", f.notInBackup(topic, restore))
	case last == nil && slices.ContainsFunc(f.Events, func(e api.Event) bool { return e.MoreTopics > 0 }):
		return f.explanation(title + ". One of the changes below may be the reason: for brokers with many topics, " +
			"the history records only some topic names.")
	case last == nil:
		return f.explanation(title + ", and does not appear in the event history. Check its name. " +
			"If the topic is new, create it with: " + f.createCommand(topic))
	}
	if len(gone) == 0 && restore != nil && restore.Index > last.Index {
		return f.explanation("", f.notInBackup(topic, restore))
	}
	if len(gone) > 0 {
		return f.explanation("", goneNote(title, gone, last))
	}
	return f.explanation("", Note{Title: title, Broker: last.Broker, Change: last,
		Advice: "To create the topic again, run:", Command: f.createCommand(topic)})
}

// lastChangeOf returns the event after which a topic had no route, or nil if the history does not contain it.
func (f Facts) lastChangeOf(topic string) *api.Event {
	return f.last(func(e api.Event) bool {
		if e.Kind == history.Broker && slices.Contains(f.FormerBrokers, e.Broker) {
			return true
		}
		return e.Kind != history.KV && slices.Contains(e.Topics, topic)
	})
}

// goneNote explains a topic whose brokers are not registered. last may be nil.
func goneNote(title string, brokers []string, last *api.Event) Note {
	n, names := Note{Title: title, Broker: brokers[0], Change: last}, joinNames(brokers)
	if last != nil {
		n.Broker = last.Broker
	}
	n.Advice = fmt.Sprintf("It was on %s. Start them: the topic returns as soon as one of them registers.", names)
	if len(brokers) == 1 {
		n.Advice = fmt.Sprintf("It was on %s. Start %s: the topic returns as soon as this broker registers.", names, names)
	}
	return n
}

// goneWith returns the unregistered brokers that had a topic, if its last change concerned a broker. It covers
// what Facts.FormerBrokers lacks, such as system topics.
func (f Facts) goneWith(topic string, last *api.Event) (gone []string) {
	if last == nil || last.Kind != history.Broker {
		return nil
	}
	for _, e := range f.Events {
		hadTopic := e.Kind == history.Broker && slices.Contains(e.Topics, topic)
		if hadTopic && !slices.Contains(gone, e.Broker) && f.IsGone(e.Broker) {
			gone = append(gone, e.Broker)
		}
	}
	return gone
}

// registrationTime is longer than the interval at which brokers register.
const registrationTime = 65 * time.Second

// notInBackup explains a topic whose last change was the restore of a backup.
func (f Facts) notInBackup(topic string, restore *api.Event) Note {
	n := Note{Title: shell.Word(topic) + " has no route", Change: restore}
	if time.Since(restore.Time) < registrationTime {
		n.Advice = "It is not in the backup. If a broker has the topic, it returns with that broker's next registration, " +
			"within a minute. Otherwise, check its name."
	} else {
		n.Advice = "It is not in the backup, and no broker has registered it since. " +
			"Unless it is on a stopped broker, create it with:"
		n.Command = f.createCommand(topic)
	}
	return n
}
