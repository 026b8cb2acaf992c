package fsm

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"namesrv/internal/testutil/seed"
)

// The lists are longer than the part of search that is linear, and either can be much shorter than the other.
func TestMatchesOfSortedLists(t *testing.T) {
	random := seed.Rand(t)
	for range 300 {
		var queues []*QueueEntry
		var brokers []string
		var want []match
		queueShare, brokerShare := math.Pow(random.Float64(), 3), math.Pow(random.Float64(), 3)
		for i := range 700 {
			name := fmt.Sprintf("b%03d", i)
			isQueue, isBroker := random.Float64() < queueShare, random.Float64() < brokerShare
			if isQueue && isBroker {
				want = append(want, match{len(queues), len(brokers)})
			}
			if isQueue {
				queues = append(queues, &QueueEntry{Broker: name})
			}
			if isBroker {
				brokers = append(brokers, name)
			}
		}
		if got := appendMatches(nil, queues, brokers); !slices.Equal(got, want) {
			t.Fatalf("%d queues and %d brokers: got %v, want %v", len(queues), len(brokers), got, want)
		}
		for _, name := range brokers {
			at, found := search(queues, name)
			wantAt, wantFound := slices.BinarySearchFunc(queues, name, func(e *QueueEntry, name string) int {
				return strings.Compare(e.Broker, name)
			})
			if at != wantAt || found != wantFound {
				t.Fatalf("%s among %d queues: %d, %v, want %d, %v", name, len(queues), at, found, wantAt, wantFound)
			}
		}
	}
}
