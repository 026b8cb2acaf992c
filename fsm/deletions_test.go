package fsm

import (
	"fmt"
	"slices"
	"testing"

	"namesrv/fsm/fsmpb"
	"namesrv/internal/testutil/seed"
)

// appendDeletion is the plain way to maintain the list.
func appendDeletion(list []*fsmpb.Deletion, d *fsmpb.Deletion, rules rules) []*fsmpb.Deletion {
	list = append(slices.DeleteFunc(list, func(old *fsmpb.Deletion) bool { return old.Topic == d.Topic }), d)
	switch {
	case !rules.keepsManyDeletions && len(list) > maxDeletionsAtLevel5:
		list = list[1:]
		list[0] = &fsmpb.Deletion{Index: list[0].Index}
	case len(list) > maxDeletions:
		oldest := slices.IndexFunc(list, func(d *fsmpb.Deletion) bool { return d.Topic != "" })
		list = slices.Delete(list, oldest, oldest+1)
	}
	return list
}

func TestBatchesDoNotChangeTheDeletions(t *testing.T) {
	random := seed.Rand(t)
	isSame := func(a, b *fsmpb.Deletion) bool { return a.Topic == b.Topic && a.Index == b.Index }
	var log deletionLog
	var want []*fsmpb.Deletion
	for index := range uint64(12_000) {
		d, rules := &fsmpb.Deletion{Index: index, Topic: fmt.Sprint(random.IntN(2 * maxDeletions))}, currentRules
		if index < 600 {
			rules = rulesOf(5, 5)
		}
		if index == 500 || index == 9000 {
			d.Topic = ""
		}
		log, want = log.with(d, rules), appendDeletion(want, d, rules)
		if index%37 == 0 && !slices.EqualFunc(log.all(), want, isSame) {
			t.Fatalf("the lists differ at index %d", index)
		}
	}
	if len(want) != maxDeletions {
		t.Errorf("the list has only %d deletions", len(want))
	}
}

func BenchmarkDeleteTopic(b *testing.B) {
	names := make([]string, 20_000)
	for i := range names {
		names[i] = fmt.Sprintf("topic-%05d", i)
	}
	w := newWorld(b)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if i%len(names) == 0 {
			b.StopTimer()
			w.register(reg("x", 0, "A", topics(names...), version(0, 1, int64(i+1))))
			b.StartTimer()
		}
		w.apply(DeleteTopic(names[i%len(names)], ""))
	}
}
