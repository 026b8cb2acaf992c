package register

import (
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

func TestWholeTableIsToldFromParts(t *testing.T) {
	for registrations, want := range map[string]bool{
		"a b, a b":           true,
		"a b, c, a b c":      true, // an update of one topic
		"a b, c d, a b":      false,
		"a b, c, a b":        false, // the last part has one topic
		"a b, c, a b, a b c": false,
	} {
		var p promotion
		isWhole := false
		for names := range strings.SplitSeq(registrations, ",") {
			var topics []protocol.TopicConfig
			for name := range strings.FieldsSeq(names) {
				topics = append(topics, protocol.TopicConfig{Name: name})
			}
			isWhole = p.observe(topics)
		}
		if isWhole != want {
			t.Errorf("after %q, the last one counts as whole: %t, want %t", registrations, isWhole, want)
		}
	}
}
