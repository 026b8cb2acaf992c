package protocol

import (
	"fmt"
	"slices"
	"testing"
)

// TestTopicAfterSimilarTopic promises that the result of decoding a topic does not depend on the topic before it.
func TestTopicAfterSimilarTopic(t *testing.T) {
	texts := []string{
		`{"perm":6,"topicName":"a","writeQueueNums":4}`,
		`{"perm":6,"topicName":"bb","writeQueueNums":4}`,
		`{"perm":6,"topicName":"a","writeQueueNums":5}`,
		`{"perm":7,"topicName":"a","writeQueueNums":4}`,
		`{"perm":6,"topicName":"a\"","writeQueueNums":4}`,
		`{"perm":6,"topicName":"\u0061","writeQueueNums":4}`,
		`{"perm":6,"topicName":"","writeQueueNums":4}`,
		`{"perm":6,"topicName":null,"writeQueueNums":4}`,
		`{"perm":6,"topicName":'a',"writeQueueNums":4}`,
		`{"perm":6,"topicName":a,"writeQueueNums":4}`,
		`{"perm":6,"topicName":"a","topicName":"c","writeQueueNums":4}`,
		`{"perm":6,"topicName":"d","topicName":"c","writeQueueNums":4}`,
		`{"attributes":{"topicName":"a"},"perm":6}`,
		`{}`,
	}
	decode := func(texts ...string) ([]TopicConfig, error) {
		table := ""
		for i, text := range texts {
			table += fmt.Sprintf(`%.*s"key":%s`, min(i, 1), ",", text)
		}
		b, err := decodeRegisterBody([]byte(`{"topicConfigSerializeWrapper":{"topicConfigTable":{`+table+`}}}`), Version, false, RegisterLimits{})
		if err != nil {
			return nil, err
		}
		return b.Topics, nil
	}
	for _, first := range texts {
		for _, second := range texts {
			one, err1 := decode(first)
			other, err2 := decode(second)
			both, err := decode(first, second)
			if (err != nil) != (err1 != nil || err2 != nil) || err == nil && !slices.Equal(both, SortedTopics(slices.Concat(one, other))) {
				t.Errorf("%s after %s: %+v, %v; want %+v, %v", second, first, both, err, other, err2)
			}
		}
	}
}
