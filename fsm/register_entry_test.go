package fsm

import (
	"testing"

	"namesrv/remoting/protocol"
)

func TestDecideEntry(t *testing.T) {
	open := QueueSettings{Read: 4, Write: 4, Perm: protocol.PermReadWrite}
	wiped := QueueSettings{Read: 4, Write: 4, Perm: protocol.PermRead}
	larger := QueueSettings{Read: 8, Write: 8, Perm: protocol.PermReadWrite}
	entry := func(declared, effective QueueSettings) *QueueEntry {
		return &QueueEntry{Declared: declared, Settings: effective}
	}
	lost := func(declared QueueSettings) lostTopics {
		return lostTopics{topics: []LostTopic{{Name: "T", Declared: declared}}}
	}
	otherTraits := &QueueEntry{Declared: open, Settings: wiped, Traits: protocol.TopicTraits{Order: protocol.Ordered}}

	// In every case, the broker declares topic T with the settings in open.
	for _, c := range []struct {
		name   string
		facts  entryFacts
		stored *QueueEntry
		want   QueueSettings
		write  bool
	}{
		{"new topic", entryFacts{}, nil, open, true},
		{"new topic of an acting master", entryFacts{readOnly: true}, nil, wiped, true},
		{"repetition keeps a wipe", entryFacts{}, entry(open, wiped), wiped, false},
		{"other traits keep a wipe", entryFacts{}, otherTraits, wiped, true},
		{"new version without an override", entryFacts{isNew: true}, entry(open, open), open, false},
		{"new version ends a wipe", entryFacts{isNew: true}, entry(open, wiped), open, true},
		{"other declaration ends a wipe", entryFacts{}, entry(larger, wiped), open, true},
		{"new master has fewer queues", entryFacts{takesOver: true}, entry(open, larger), open, true},
		{"new master has the same queues", entryFacts{takesOver: true}, entry(open, wiped), wiped, false},
		{"awaited topic returns", entryFacts{awaited: lost(open), shrunkStays: true}, entry(open, wiped), open, true},
		{"shrunk topic", entryFacts{awaited: lost(larger), shrunkStays: true}, entry(open, wiped), wiped, false},
		{"shrunk topic below level 10", entryFacts{awaited: lost(larger)}, entry(open, wiped), open, true},
		{"converted topic", entryFacts{keepsSettings: true}, entry(QueueSettings{}, wiped), wiped, true},
	} {
		got, write := c.facts.decide("T", c.stored, open, protocol.TopicTraits{})
		if got != c.want || write != c.write {
			t.Errorf("%s: got %+v, write %t; want %+v, write %t", c.name, got, write, c.want, c.write)
		}
	}
}
