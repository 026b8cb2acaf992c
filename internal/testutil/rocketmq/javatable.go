package rocketmq

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"unicode/utf16"
)

// javaTable is a broker's table of topics by name. Go would write it to JSON sorted by name, which saves a name server
// work. A real broker writes it in the order of a Java hash map, and so does this type.
type javaTable map[string]topicConfig

// MarshalJSON implements json.Marshaler.
func (t javaTable) MarshalJSON() ([]byte, error) {
	buckets := uint32(16)
	for int(buckets)*3/4 <= len(t) {
		buckets *= 2
	}
	bucketOf := make(map[string]uint32, len(t))
	for name := range t {
		bucketOf[name] = javaHash(name) % buckets
	}
	byBucket := func(a, b string) int { return cmp.Or(cmp.Compare(bucketOf[a], bucketOf[b]), cmp.Compare(a, b)) }
	var members [][]byte
	for _, name := range slices.SortedFunc(maps.Keys(t), byBucket) {
		members = append(members, slices.Concat(mustJSON(name), []byte(":"), mustJSON(t[name])))
	}
	return slices.Concat([]byte("{"), bytes.Join(members, []byte(",")), []byte("}")), nil
}

// javaHash returns the number from which Java's hash maps compute the bucket of a string.
func javaHash(text string) (h uint32) {
	for _, unit := range utf16.Encode([]rune(text)) {
		h = 31*h + uint32(unit)
	}
	return h ^ h>>16
}
