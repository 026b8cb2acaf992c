package explain

import (
	"fmt"
	"slices"
	"strings"
)

// This file explains missing topics whose names result from a client's wrong setting. Creating such a topic would hide
// the mistake.

// ProxyTopic is the topic that a RocketMQ proxy creates at startup, on the brokers that have a topic with the name of
// its cluster.
const ProxyTopic = "DefaultHeartBeatSyncerTopic"

// typoAdvice returns "" unless a client's setting explains why a topic is missing.
func (f Facts) typoAdvice(topic string) string {
	if twins := f.namespaceTwins(topic); len(twins) > 0 {
		return fmt.Sprintf("The same name exists with a namespace, or without one: %s. "+
			"Give producers and consumers the same namespace instead of creating a second topic.", joinNames(twins))
	}
	if f.IsQueriedByProxy != nil && f.IsQueriedByProxy() { // it may also have queried the topic for one of its clients
		return "A RocketMQ proxy queried it and has exited, so it may have taken it for the name of a cluster. " +
			f.clusterNameAdvice() + " If it really is a new topic, create it with: " + f.createCommand(topic)
	}
	return ""
}

func (f Facts) clusterNameAdvice() string {
	_, clusters := f.clusters()
	slices.Sort(clusters)
	if clusters = slices.Compact(clusters); len(clusters) == 0 {
		return "Start a broker first, and set the proxy's rocketMQClusterName to its brokerClusterName."
	}
	return "Set the proxy's rocketMQClusterName to a cluster that has brokers: " + joinNames(clusters) + "."
}

// namespaceTwins returns the topics that are the given one with a namespace added or removed. The same name in two
// namespaces is normal.
func (f Facts) namespaceTwins(topic string) (twins []string) {
	if f.Topics == nil {
		return nil
	}
	bare := withoutNamespace(topic)
	for other := range f.Topics {
		if other != topic && (other == bare || withoutNamespace(other) == topic) {
			twins = append(twins, other)
		}
	}
	return twins
}

// withoutNamespace removes the prefix NAMESPACE% that clients add. Names such as %RETRY%group have none.
func withoutNamespace(topic string) string {
	if namespace, bare, found := strings.Cut(topic, "%"); found && namespace != "" {
		return bare
	}
	return topic
}
