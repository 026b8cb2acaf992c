package explain

import (
	"slices"
	"strings"

	"namesrv/internal/toolkit/diagnose/fleet"
	"namesrv/remoting/protocol"
)

// builtInAdvice explains why a topic that brokers create by themselves may have no route. It returns "" for other
// topics. It never suggests mqadmin updateTopic, which brokers reject for most of these names.
func (f Facts) builtInAdvice(topic string) string {
	switch {
	case topic == "TBW102":
		return "This is harmless unless you rely on automatic topic creation: clients poll this template topic, " +
			"but only brokers with autoCreateTopicEnable=true register it."
	case topic == protocol.OldAutoCreateTopic:
		return "This is harmless unless you rely on automatic topic creation: 4.3.0 clients poll this template topic, " +
			"but only 4.3.0 brokers with autoCreateTopicEnable=true register it. Other versions use TBW102."
	case topic == "RMQ_SYS_TRACE_TOPIC":
		return "This is harmless unless you need message traces: only brokers with traceTopicEnable=true register it."
	case topic == "rmq_sys_wheel_timer":
		return "This is harmless unless you send timer messages: only 5.x brokers with timerWheelEnable=true register it."
	case topic == ProxyTopic:
		return "This is harmless unless you run a RocketMQ proxy in cluster mode, which creates this topic at startup, " +
			"and exits if it cannot. " + f.clusterNameAdvice()
	case strings.HasPrefix(topic, "%RETRY%"):
		return "This is normal for a new consumer group: brokers create its retry topic when a consumer connects " +
			"or a message is retried. With autoCreateSubscriptionGroup=false, create the group first."
	case strings.HasPrefix(topic, "%DLQ%"):
		return "This is normal: brokers create a dead-letter topic when a message first exceeds its retry limit."
	case strings.HasSuffix(topic, protocol.ReplyTopicSuffix):
		return "Brokers that support request-reply messages register such a topic under their cluster's name. " +
			"If this is your own topic instead, check its name, or create it."
	case f.isSystem(topic):
		return "This is a system topic, so do not create it: brokers register it if their version and settings require it."
	}
	return ""
}

func (f Facts) isSystem(topic string) bool {
	return protocol.HasSystemName(topic) || f.IsSystem != nil && f.IsSystem(topic)
}

// closedAdvice explains a built-in topic that all its brokers register without read and write permission, which
// "broker add-write" would not fix. It returns "" for other routes.
func (f Facts) closedAdvice(r Route) string {
	topic, listed := r.Topic, slices.DeleteFunc(slices.Clone(r.Hosts), func(h fleet.Host) bool { return !h.IsListed })
	if slices.ContainsFunc(listed, func(h fleet.Host) bool { return h.Perm&protocol.PermReadWrite != 0 }) {
		return ""
	}
	if strings.HasPrefix(topic, protocol.SyncTopicPrefix) {
		return "This is normal: brokers use this system topic only to find the members of their group."
	}
	for _, h := range listed {
		switch topic {
		case h.Broker:
			return "This system topic accepts messages only if the broker has brokerTopicEnable=true."
		case r.Place(h.Broker).Cluster:
			return "This system topic accepts messages only on brokers with clusterTopicEnable=true."
		}
	}
	if !protocol.HasSystemName(topic) && f.isSystem(topic) {
		return "This is normal: it is the system topic of another broker or cluster, copied with topics.json."
	}
	return ""
}
