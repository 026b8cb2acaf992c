package protocol

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func sortedByLibrary(topics []TopicConfig) []TopicConfig {
	return slices.SortedStableFunc(slices.Values(topics), func(a, b TopicConfig) int { return strings.Compare(a.Name, b.Name) })
}

// TestSortedTopics compares the radix sort of topics with the stable sort of the standard library.
func TestSortedTopics(t *testing.T) {
	parts := rapid.SampledFrom([]string{"a", "b", "\x00", "\xff", "%RETRY%", strings.Repeat("x", maxRadixDepth)})
	rapid.Check(t, func(t *rapid.T) {
		topics := make([]TopicConfig, rapid.IntRange(0, 500).Draw(t, "topics"))
		for i := range topics {
			topics[i] = TopicConfig{Name: strings.Join(rapid.SliceOfN(parts, 0, 4).Draw(t, "name"), ""), Perm: int32(i)}
		}
		before := slices.Clone(topics)
		if got, want := SortedTopics(topics), sortedByLibrary(before); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		if !slices.Equal(topics, before) {
			t.Error("the given list has changed")
		}
	})
}

func BenchmarkSortedTopics(b *testing.B) {
	topics := make([]TopicConfig, 10_000)
	for i := range topics {
		topics[i].Name = fmt.Sprintf("%s-%x", []string{"%RETRY%billing", "orders", "order-events"}[i%3], rand.Uint32())
	}
	for name, sorted := range map[string]func([]TopicConfig) []TopicConfig{"radix": SortedTopics, "library": sortedByLibrary} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				sorted(topics)
			}
		})
	}
}
