package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

// brokerWith returns a master whose topics are given as NAME:QUEUES:PERM.
func brokerWith(cluster, name, topics string) *Registration {
	return reg(name, 0, name+":1", func(r *Registration) {
		r.Cluster, r.Topics = cluster, nil
		for text := range strings.FieldsSeq(topics) {
			var c protocol.TopicConfig
			if _, err := fmt.Sscan(strings.ReplaceAll(text, ":", " "), &c.Name, &c.ReadQueueNums, &c.Perm); err != nil {
				panic(err)
			}
			c.WriteQueueNums = c.ReadQueueNums
			r.Topics = append(r.Topics, c)
		}
	})
}

func (w *world) start(r *Registration) { w.apply(RegisterBroker(r)) }

func (w *world) retire(r *Registration) {
	l := w.state().Registered(r.Cluster, r.Broker, r.Addr)
	w.apply(RemoveBrokers([]Removal{{Key: Key(r.Cluster, r.Broker, r.Addr), LogIndex: l.LogIndex}}))
}

// The settings are those that real 4.3.0, 4.9.7 and 5.5.0 brokers register. The broker "copy" has the topics.json of "orig".
func TestSystemTopics(t *testing.T) {
	const (
		of4      = "orig:1:7 Old:16:7 Old_REPLY_TOPIC:1:6 T:8:6 "
		readOnly = "orig:1:4 Old:16:4 Old_REPLY_TOPIC:1:4 T:8:4 "
		only5    = "rmq_sys_SYNC_BROKER_MEMBER_orig:1:1 rmq_sys_REVIVE_LOG_Old:8:6"
	)
	for _, tt := range []struct {
		name, original, topics, users string // original is "running", "retired", or "" if it has never registered
	}{
		{"its own", "", "copy:1:7 New:16:7 New_REPLY_TOPIC:1:6 TBW102:8:7 %RETRY%g:1:6 T:8:6", "T"},
		{"4.3.0", "", "AUTO_CREATE_TOPIC_KEY:8:7 T:8:6", "T"},
		{"copied", "running", of4, "T"},
		{"copied and retired", "retired", of4, "T"},
		{"read-only copy", "retired", readOnly, "T"},
		{"brokerTopicEnable=false", "retired", "orig:1:1 Old:16:1 T:8:6", "T"},
		{"5.x from elsewhere", "", of4 + only5, "T"},
		{"read-only 5.x from elsewhere", "", readOnly + only5, "T"},
		{"4.x from elsewhere", "", of4, "T orig"},
		{"mqadmin updateTopic -p 7", "running", "one:1:7 sixteen:16:7", "one sixteen"},
		{"a user's reply topic", "", "PAY:16:6 PAY_REPLY_TOPIC:1:6", "PAY PAY_REPLY_TOPIC"},
		{"named like another broker or cluster", "running", "orig:1:6 Old:8:7", "Old orig"},
		{"named like a retired broker", "retired", "orig:8:6 T:8:6", "T orig"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, original, copied := newWorld(t), brokerWith("Old", "orig", of4), brokerWith("New", "copy", tt.topics)
			if tt.original != "" {
				w.start(original)
			}
			if tt.original == "retired" {
				w.retire(original)
			}
			w.start(copied)
			system := w.state().SystemTopics()
			var users []string
			for topic := range w.state().Topics() {
				has := system.Has(topic.Name)
				if has != slices.Contains(system.Names(), topic.Name) || has != w.state().IsInternal(topic) {
					t.Errorf("Has, Names and IsInternal disagree about %s", topic.Name)
				}
				if !has && topic.Queue("copy") != nil {
					users = append(users, topic.Name)
				}
			}
			if got := strings.Join(users, " "); got != tt.users {
				t.Errorf("user topics: %q, want %q", got, tt.users)
			}
		})
	}
}

func TestLostSystemTopics(t *testing.T) {
	w := newWorld(t)
	for _, r := range []*Registration{
		brokerWith("Old", "orig", "orig:1:7 Old:16:7"),
		brokerWith("New", "orders", "orders:1:7 New:16:7"),
		brokerWith("New", "copy", "orig:1:7 Old:16:7 AUTO_CREATE_TOPIC_KEY:8:7 orders:8:6 one:1:7"),
	} {
		w.start(r)
		w.retire(r)
	}
	system := w.state().SystemTopics()
	var lost []string
	for _, topic := range system.LostByUsers("copy") {
		lost = append(lost, topic.Name)
	}
	if !slices.Equal(lost, []string{"one", "orders"}) {
		t.Errorf("lost user topics: %v", lost)
	}
	if all := w.state().Lost("copy"); len(all) != 5 || all[0].Name != "AUTO_CREATE_TOPIC_KEY" {
		t.Errorf("the tables have changed: %v", all)
	}
	if got := system.Names(); !slices.Equal(got, []string{"New", "Old", "copy", "orig"}) {
		t.Errorf("system topics without a route: %v", got)
	}
}
