package clients

import "time"

// query is the last request of a client for the route of a topic.
type query struct {
	topic   string
	at      time.Duration // time of the request, as a duration since Tracker.start
	applied uint64        // the response included all log entries up to this index
}

func (q *query) size() int { return queryBytes + len(q.topic) }

// fewTopics is the number of topics up to which searching a list is as quick as a map, which needs more memory.
const fewTopics = 8

// queries contains the last request of one client for each topic. The zero value is empty.
type queries struct {
	all     []query
	byTopic map[string]int32 // positions in all; nil for up to fewTopics
}

// find returns the request for a topic, or nil. The pointer is valid until the next call of add.
func (qs *queries) find(topic string) *query {
	if qs.byTopic != nil {
		if at, found := qs.byTopic[topic]; found {
			return &qs.all[at]
		}
		return nil
	}
	for i := range qs.all {
		if qs.all[i].topic == topic {
			return &qs.all[i]
		}
	}
	return nil
}

// add adds the request for a topic that find does not know.
func (qs *queries) add(q query) {
	if qs.all = append(qs.all, q); len(qs.all) <= fewTopics {
		return
	}
	if qs.byTopic == nil {
		qs.byTopic = make(map[string]int32)
	}
	for at := len(qs.byTopic); at < len(qs.all); at++ {
		qs.byTopic[qs.all[at].topic] = int32(at)
	}
}
