package findings

import "namesrv/remoting/protocol"

// OldAutoCreateTopic is what RocketMQ 4.3.0 calls TBW102.
const OldAutoCreateTopic = "AUTO_CREATE_TOPIC_KEY"

// IsBuiltInTopic extends protocol.IsSystemTopic for diagnostics. That function's list cannot grow without a feature
// level, because it affects the results of log entries.
func IsBuiltInTopic(name string) bool {
	return name == OldAutoCreateTopic || protocol.IsSystemTopic(name)
}
