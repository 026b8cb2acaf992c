package protocol

import (
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "namesrv/internal/testutil/seed" // makes the property tests repeatable
)

func tableScanner(members []string, left budget) *scanner {
	s := newScanner([]byte("{" + strings.Join(members, ",") + "}"))
	s.budget = &left
	return &s
}

func tableMember(name, perm int) string {
	return fmt.Sprintf(`"t%d":{"perm":%d,"topicName":"t%d"}`, name, perm, name)
}

var largeBudget = budget{entries: 1 << 20, bytes: 1 << 30}

// TestKnownTableNeverChangesTheResult promises that a topic table is decoded in the same way, whatever table another
// client has sent before.
func TestKnownTableNeverChangesTheResult(t *testing.T) {
	valid := rapid.Custom(func(t *rapid.T) string {
		return tableMember(rapid.IntRange(0, 60).Draw(t, "name"), rapid.IntRange(0, 7).Draw(t, "perm"))
	})
	odd := rapid.SampledFrom([]string{`"t1":{}`, ` "t2" : { } `, "\"\xff\":{}", `"t3":null`, `"t4":{`, `}`, ``})
	rapid.Check(t, func(t *rapid.T) {
		members := rapid.SliceOfN(valid, 0, 40).Draw(t, "known table")
		known := tableScanner(members, largeBudget).topicTable()
		for range 20 {
			from := rapid.IntRange(0, len(members)).Draw(t, "from")
			to := rapid.IntRange(from, len(members)).Draw(t, "to")
			changed := slices.Concat(members[:from], rapid.SliceOfN(rapid.OneOf(valid, valid, odd), 0, 3).Draw(t, "new"), members[to:])
			left := rapid.SampledFrom([]budget{largeBudget, {entries: 5, bytes: 1000}, {entries: 100, bytes: 200}}).Draw(t, "budget")
			plain, fast := tableScanner(changed, left), tableScanner(changed, left)
			want := plain.topicTable().sorted
			got, ok := fast.topicsLike(known)
			if !ok {
				got = fast.topicTable().sorted
			}
			if !slices.Equal(got, want) || fast.pos != plain.pos || *fast.budget != *plain.budget || (fast.err == nil) != (plain.err == nil) {
				t.Fatalf("got %v, %v; want %v, %v", got, fast.err, want, plain.err)
			}
		}
	})
}

// TestOnlyChangedTopicsAreDecoded promises that a known topic table still saves the work of decoding after a broker has
// created, changed and deleted a topic.
func TestOnlyChangedTopicsAreDecoded(t *testing.T) {
	var members []string
	for i := range 1000 {
		members = append(members, tableMember(i*7%1000, 6))
	}
	known := tableScanner(members, largeBudget).topicTable()
	members[100] = tableMember(700, 4)
	members = slices.Insert(slices.Delete(members, 500, 501), 800, tableMember(5000, 6))
	if _, decoded := tableScanner(members, largeBudget).compareWith(known); len(decoded) != 4 {
		t.Errorf("decoded %v, want the first topic and one for each change", decoded)
	}
	if topics, _ := tableScanner(members, largeBudget).topicsLike(known); !slices.Equal(topics, tableScanner(members, largeBudget).topicTable().sorted) {
		t.Error("the topics differ from those that are decoded without a known table")
	}
}

// TestKnownTableHasItsOwnMemory promises that a caller may overwrite a request and its decoded topics without changing
// the topics of a later request.
func TestKnownTableHasItsOwnMemory(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a garbage collection would free the known table
	table := func(perm int) (members []string) {
		for i := range 1000 {
			members = append(members, tableMember(i, perm))
		}
		return members
	}
	for _, perm := range []int{6, 4} {
		lastTable.Store(nil)
		first, second := tableScanner(table(6), largeBudget), tableScanner(table(perm), largeBudget)
		topics := first.topics()
		topics[500].Perm = 0
		copy(first.data, second.data)
		if !slices.Equal(second.topics(), tableScanner(table(perm), largeBudget).topicTable().sorted) {
			t.Errorf("wrong topics in a table with the permission %d", perm)
		}
	}
}

// TestCostlyTablesAreRefusedEarly covers two bodies that would take minutes to decode: one with many tables of topics,
// and one with huge topic names that must be sorted.
func TestCostlyTablesAreRefusedEarly(t *testing.T) {
	twice := []byte(`{"topicConfigTable":{"a":{}},"topicConfigTable":{"a":{}}}`)
	if _, err := decodeRegisterBody(twice, Version, false, RegisterLimits{}); !errors.Is(err, errSyntax) {
		t.Errorf("two tables: %v", err)
	}
	s := tableScanner([]string{`"` + strings.Repeat("a", MaxTopicName+1) + `":{}`}, largeBudget)
	if s.topics(); !errors.Is(s.err, errLongName) {
		t.Errorf("long name: %v", s.err)
	}
}
