package explain

import (
	"strings"
	"testing"

	"namesrv/admin/api"
	"namesrv/internal/toolkit/diagnose/findings"
)

func TestAdviceForReadOnlyTopic(t *testing.T) {
	byBroker := api.Finding{Rule: findings.TopicNotWritable, About: []api.Object{{Kind: "broker", Name: "a"}},
		Fix: "# check this\nmqadmin updateTopic"}
	for _, tt := range []struct {
		found       []api.Finding
		want, never string
	}{
		{[]api.Finding{byBroker}, "Check this. To allow writes: mqadmin updateTopic", "add-write"},
		{nil, "remaps the sharding keys of FIFO or ordered topic T", "updateTopic"},
	} {
		f := factsOf()
		f.Findings = tt.found
		f.KeyMoves = func(api.Operation) api.KeyMoves { return api.KeyMoves{Ordered: []string{"T"}} }
		e, _ := explained("T", route(wiped), f)
		if checkResponse(t, e.String(), tt.want); strings.Contains(e.String(), tt.never) || len(e.Findings)+e.More > 0 {
			t.Errorf("unexpected advice:\n%s", e)
		}
	}
}

func TestType(t *testing.T) {
	for want, topic := range map[string]api.TopicType{
		"FIFO, ordered":             {Type: "FIFO", Ordered: true},
		"differs":                   {Type: "FIFO,NORMAL"},
		"before 5.0":                {Type: "none"},
		"no broker has reported it": {Type: api.Unknown},
	} {
		checkResponse(t, Type(topic), want)
	}
}

func TestReadOnlySystemTopicOpensNothing(t *testing.T) {
	e, _ := explained("RMQ_SYS_TRACE_TOPIC", route(wiped), factsOf())
	if checkResponse(t, e.String(), "namesrv broker explain a"); strings.Contains(e.String(), "add-write") {
		t.Errorf("unexpected advice:\n%s", e)
	}
}
