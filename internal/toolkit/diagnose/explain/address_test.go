package explain

import (
	"testing"

	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/toolkit/diagnose/fleet"
)

func TestInvalidAddressIsExplained(t *testing.T) {
	for _, tt := range []struct{ master, slave, response, cause string }{
		{"h # public:1", "h:2", "Producers cannot send to T.", "contains a comment"},
		{"h :1", "h:2", "Producers cannot send to T.", "contains whitespace"},
		{"${HOST_IP}:1", "h:2", "Producers cannot send to T.", "not expanded"},
		{"h:1", "${HOST_IP}:2", "can use T on a", "cannot read from this slave"},
	} {
		brokers := []findings.Broker{{Address: tt.master}, {ID: 1, Address: tt.slave}}
		s := &findings.Input{Groups: []findings.Group{{Name: "a", Brokers: brokers}}}
		found, f := new(findings.FirstSeen).Check(s), factsOf()
		s.LookUp = func(name string) findings.Topic {
			return findings.Topic{Name: name, Queues: []findings.Queue{{Group: "a"}}}
		}
		f.Findings = s.OfTopic(found, "T", nil)
		topic, _ := explained("T", route(), f)
		checkResponse(t, topic.String(), tt.response, tt.cause, "brokerIP1")
		f.Findings = findings.OfBroker(found, "a")
		checkResponse(t, Broker(Group{Name: "a", Model: servedBy(tt.master)}, fleet.Usage{}, f).String(), "a is in the routes", tt.cause)
	}
}
