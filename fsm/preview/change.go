package preview

import (
	"fmt"
	"strings"

	"namesrv/fsm/history"
)

// Change lists the things of one kind on which a restore has the same effect. The struct tags are the field names in the
// output of "namesrv snapshot restore".
type Change struct {
	Effect string   `json:"effect"` // Lost, Changed or Added
	Kind   string   `json:"kind"`   // one of the kinds below
	Count  int      `json:"count"`
	Names  []string `json:"names"` // the first MaxNames of them
}

// MaxNames is the largest number of names in a Change.
const MaxNames = 100

// Values of Change.Effect.
const (
	Lost    = "lost"
	Changed = "changed"
	Added   = "added"
)

// Values of Change.Kind, and what their names look like.
const (
	Drain           = "drain"            // broker-a
	Namespace       = "kv_namespace"     // ORDER_TOPIC_CONFIG
	Broker          = "broker"           // broker-a
	Topic           = "topic"            // payments
	WritePermission = "write_permission" // payments on broker-a
	Key             = "kv_key"           // ORDER_TOPIC_CONFIG/payments
	Setting         = "setting"          // enableTopicList (true → false)
	View            = "view"             // outside
	FormerTopic     = "former_topic"     // payments on broker-a: a topic that "namesrv topic restore" could create again
)

// Effects and kinds are reported in this order. It begins with what no broker brings back, because the history cuts
// long texts.
var (
	effects = []string{Lost, Changed, Added}
	kinds   = []string{Drain, Namespace, Key, Setting, View, FormerTopic, WritePermission, Broker, Topic}
)

// Text describes the things without the effect, such as "7 topics: a, b and 5 more". It cuts long names.
func (c Change) Text(mostNames int) string {
	const longestName = 80
	noun := strings.NewReplacer("kv_", "KV ", "_", " ").Replace(c.Kind)
	if c.Count != 1 {
		noun += "s"
	}
	var names []string
	for _, name := range c.Names[:min(len(c.Names), mostNames)] {
		names = append(names, history.Cut(name, longestName))
	}
	text := fmt.Sprintf("%d %s: %s", c.Count, noun, strings.Join(names, ", "))
	if more := c.Count - len(names); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// Summary describes a restore in one line, for the history. See fsm.Restore for routesLeftOut.
func Summary(changes []Change, routesLeftOut bool) string {
	var parts []string
	if routesLeftOut {
		parts = append(parts, "the topics were too large to restore")
	}
	for _, c := range changes {
		verb, most := c.Effect, 3
		switch {
		case c.Effect == Lost && c.Kind == Drain:
			verb, most = "ended", 10
		case c.Effect == Lost && c.Kind == Namespace:
			verb, most = "dropped", 10
		}
		parts = append(parts, verb+" "+c.Text(most))
	}
	if parts == nil {
		return "nothing differed"
	}
	return strings.Join(parts, "; ")
}
