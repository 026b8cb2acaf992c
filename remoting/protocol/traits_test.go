package protocol

import (
	"fmt"
	"testing"
)

func TestTopicTraits(t *testing.T) {
	for fields, want := range map[string]TopicTraits{
		`"attributes":{"message.type":"FIFO"},"order":true`:    {TypeFIFO, Ordered},
		`"attributes":{"queue.type":"SimpleCQ"},"order":false`: {TypeNormal, Unordered},
		`"order":true`: {TypeNone, Ordered},
		`"attributes":{"message.type":"FUTURE"},"order":false`:        {TypeUnknown, Unordered},
		`"attributes":{"$ref":"$.x"},"order":false`:                   {TypeUnknown, Unordered},
		`"attributes":[1],"order":{}`:                                 {TypeUnknown, Unordered},
		`"attributes":{},"order":false,"perm":4`:                      {},
		`"attributes":{"message.type":"DELAY"},"order":true,"perm":4`: {TypeDelay, Ordered},
	} {
		body := fmt.Appendf(nil, `{"topicConfigTable":{"a":{%s,"topicName":"a"},"b":{%[1]s,"topicName":"b"}}}`, fields)
		got, err := DecodeRegisterBody(body, V5_0_0, false, RegisterLimits{Topics: 10, Bytes: 1000})
		if err != nil || got.Topics[0].Traits != want || got.Topics[1].Traits != want {
			t.Errorf("%s: got %+v, %v; want %+v", fields, got, err, want)
		}
	}
}
