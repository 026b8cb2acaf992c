package explain

import (
	"strings"

	"namesrv/admin/api"
	"namesrv/remoting/protocol"
)

// Type describes a topic's message type in one line.
func Type(t api.TopicType) string {
	text := "Message type: " + t.Type
	switch {
	case t.Type == api.Unknown:
		text += " (no broker has reported it)"
	case t.Type == protocol.TypeNone.String():
		text += " (brokers before 5.0 have no types)"
	case strings.Contains(t.Type, ","):
		text += " (differs between brokers)"
	}
	if t.Ordered {
		text += ", ordered"
	}
	return text
}
