package findings

import (
	"regexp"
	"strings"
	"testing"
)

func TestTopicsAreReadOnlyAfterAChange(t *testing.T) {
	var h FirstSeen
	for _, step := range []struct {
		tables any
		client string
		reads  bool
	}{{1, "a:1", true}, {1, "a:1", false}, {2, "a:1", true}, {2, "b:1", true}, {2, "b:1", false}, {nil, "b:1", true}, {nil, "b:1", true}} {
		read, isolated := false, []Queue{{Group: "x", Write: 8}}
		s := &Input{Tables: step.tables, Peers: []Peer{{Client: step.client, Responded: true}}, HasLeader: true, Groups: []Group{{Name: "x"}, {Name: "y"}}}
		s.Topics = func(yield func(Topic) bool) {
			read = true
			_ = yield(Topic{Name: "T", Queues: isolated}) && yield(Topic{Name: "U", Queues: isolated}) && yield(topic("V", "x", "y"))
		}
		found := h.Check(s)
		if read != step.reads || len(found) != 1 || len(found[0].About) != 2 {
			t.Errorf("%+v: topics were read: %t; found %+v", step, read, found)
		}
	}
}

func find(in *Input) []Finding {
	found := new(FirstSeen).findLocked(in, Rules())
	for _, f := range found {
		for line := range strings.Lines(f.Fix) {
			if !safeToPaste.MatchString(line) {
				panic("the fix of " + f.Rule + " has a command that is not known to be safe: " + line)
			}
		}
	}
	return found
}

// safeToPaste matches comments, and the commands that cannot do irreversible harm. All others belong in a comment.
var safeToPaste = regexp.MustCompile(`^(# |mqadmin updateTopic |namesrv (broker add|broker drain|cluster transfer|config set|view set) |` +
	`namesrv topic restore (--( |$)|[^-])|namesrv cluster join \S+ \S+\n?$|namesrv cluster transfer\n?$)`)
