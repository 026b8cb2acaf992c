package protocol

import (
	"cmp"
	"errors"
	"math"
	"runtime"
	"strings"
	"testing"
)

// TestRegisterLimits promises that decoding stops as soon as a body exceeds a limit.
func TestRegisterLimits(t *testing.T) {
	const dv = `{"counter":1}`
	repeated := []byte(strings.Repeat("\x00\x00\x00\x12t 8 8 6 SINGLE_TAG", 200_000))
	mapping := `{"bname":"b","topic":"t","currIdMap":{` + strings.Repeat("1:1,", 9_999) + `1:1}}`
	outer := func(members string) string { return `{` + members + `}` }
	table := func(entries string) string {
		return outer(`"topicConfigSerializeWrapper":{"topicConfigTable":{` + entries + `}}`)
	}
	tests := []struct {
		name       string
		body       string
		compressed bool
		limits     RegisterLimits
		want       error
	}{
		{"one topic again and again", string(compress(t, dv, 200_000, repeated)), true, RegisterLimits{Topics: 100_000}, ErrTooManyTopics},
		{"topics in JSON", table(`"a":{"topicName":"a"},"b":{"topicName":"b"}`), false, RegisterLimits{Topics: 1}, ErrTooManyTopics},
		{"as many topics as allowed", table(`"a":{"topicName":"a"},"b":{"topicName":"b"}`), false, RegisterLimits{Topics: 2, Bytes: 2*topicBytes + 2}, nil},
		{"long names", table(`"a":{"topicName":"a"},"b":{"topicName":"b"}`), false, RegisterLimits{Bytes: 2*topicBytes + 1}, ErrTooMuchMemory},
		{"filter servers in JSON", outer(`"filterServerList":[` + strings.Repeat(`"",`, 999) + `""]`), false, RegisterLimits{Bytes: 1000}, ErrTooMuchMemory},
		{"filter servers", string(compress(t, dv, 0, "["+strings.Repeat(`"",`, 999)+`""]`)), true, RegisterLimits{Bytes: 1000}, ErrTooMuchMemory},
		{"queue ids of a static topic", string(compress(t, dv, 0, "[]", 1, mapping)), true, RegisterLimits{Bytes: 1000}, ErrTooMuchMemory},
		{"static topics", string(compress(t, dv, 0, "[]", 2, `{"bname":"b"}`, `{"bname":"b"}`)), true, RegisterLimits{Topics: 1}, ErrTooManyTopics},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if _, err := decodeRegisterBody([]byte(tt.body), Version, tt.compressed, tt.limits); !errors.Is(err, tt.want) {
				t.Errorf("error %v, want %v", err, tt.want)
			}
		})
	}
}

// TestDecompressionIsLimited promises that a small memory limit also limits how much of a body is decompressed.
// Otherwise, a request of 61 kB could keep a processor busy with 60 MB that the decoder ignores.
func TestDecompressionIsLimited(t *testing.T) {
	body := compress(t, `{"counter":1}`, 0, "[]", make([]byte, 4<<20)) // bytes after the last part of a registration are ignored
	for limit, want := range map[int]error{32 << 10: ErrTooMuchMemory, 2 << 20: nil, 0: nil} {
		if _, err := decodeRegisterBody(body, Version, true, RegisterLimits{Bytes: limit}); !errors.Is(err, want) {
			t.Errorf("with a limit of %d bytes: %v, want %v", limit, err, want)
		}
	}
}

func TestQueueDatasAreLimited(t *testing.T) {
	body := `{"queueDatas":[` + strings.Repeat(`{},`, maxQueueDatas) + `{}]}`
	if _, err := DecodeQueueDatas([]byte(body)); !errors.Is(err, ErrBody) {
		t.Errorf("error %v", err)
	}
}

// TestBodiesAreNotCopied promises that decoding a large body needs little additional memory, even if the body is
// invalid UTF-8 or full of escapes. This matters because a server can decode many bodies at the same time.
func TestBodiesAreNotCopied(t *testing.T) {
	for name, text := range map[string]string{
		"invalid UTF-8": strings.Repeat("a\xff", 4<<20),
		"escapes":       strings.Repeat(`\n`, 4<<20),
		"long":          strings.Repeat("a", 8<<20),
	} {
		t.Run(name, func(t *testing.T) {
			body := []byte(`{"topicConfigSerializeWrapper":{"topicConfigTable":{"a":{"topicName":"` + text + `"}}}}`)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			_, err := decodeRegisterBody(body, Version, false, RegisterLimits{Bytes: 32 << 10})
			runtime.ReadMemStats(&after)
			if !errors.Is(err, ErrTooMuchMemory) {
				t.Errorf("error %v", err)
			}
			if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 1<<20 {
				t.Errorf("%d bytes allocated", allocated)
			}
		})
	}
}

// TestHugeListsAreCut promises that encoding a list stops as soon as the list does not fit into a frame.
func TestHugeListsAreCut(t *testing.T) {
	odd := strings.Repeat("\x01", 100_000)
	many := make([]string, 200) // this list would need 120 MB with JSON escapes
	var kv []KV
	var brokers []BrokerData
	var filters []FilterServers
	var mappings []QueueMapping
	for i := range many {
		many[i] = odd
		kv = append(kv, KV{Key: odd, Value: odd})
		brokers = append(brokers, BrokerData{Name: odd})
		filters = append(filters, FilterServers{Addr: odd})
		mappings = append(mappings, QueueMapping{BrokerName: odd})
	}
	route := func(r TopicRoute) []byte { return r.AppendJSON(nil, Standard) }
	for name, body := range map[string][]byte{
		"topics":   AppendTopicList(nil, many, ""),
		"kv":       AppendKVTable(nil, kv),
		"brokers":  AppendClusterInfo(nil, brokers, nil),
		"clusters": AppendClusterInfo(nil, nil, []Cluster{{Name: "c", Brokers: many}, {Name: "d", Brokers: many}}),
		"route":    route(TopicRoute{Brokers: brokers}),
		"filters":  route(TopicRoute{Filters: filters}),
		"mappings": route(TopicRoute{Mappings: mappings}),
		"ids":      route(TopicRoute{Mappings: []QueueMapping{{CurrIDs: make([]IDPair, 4<<20)}}}),
	} {
		if len(body) <= MaxFrame || len(body) > MaxFrame+2<<20 {
			t.Errorf("%s: %d bytes", name, len(body))
		}
	}
}

// decodeRegisterBody calls DecodeRegisterBody, but treats a limit of 0 as no limit.
func decodeRegisterBody(body []byte, version int32, compressed bool, limits RegisterLimits) (*RegisterBody, error) {
	limits.Topics, limits.Bytes = cmp.Or(limits.Topics, math.MaxInt), cmp.Or(limits.Bytes, math.MaxInt)
	return DecodeRegisterBody(body, version, compressed, limits)
}

// TestDecodedQueueDatasAreSmall promises that a request that registers a topic takes little memory in addition to its frame.
func TestDecodedQueueDatasAreSmall(t *testing.T) {
	for element, count := range map[string]int{`{},`: 2000, `{"brokerName":"` + strings.Repeat("x", 1000) + `"},`: 64} {
		if list, err := DecodeQueueDatas([]byte(`{"queueDatas":[` + strings.Repeat(element, count) + `{}]}`)); err == nil {
			t.Errorf("%d elements of %d bytes are accepted", len(list), len(element))
		}
	}
}
