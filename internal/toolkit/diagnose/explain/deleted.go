package explain

import (
	"fmt"
	"slices"
	"time"

	"namesrv/admin/api"
	"namesrv/fsm"
	"namesrv/fsm/history"
	"namesrv/internal/util/shell"
)

// recreationTime is how long after a deletion an explanation mentions that the topic has other settings.
const recreationTime = 24 * time.Hour

// recreationNotes mentions a recent deletion, after which some groups have created the topic with other settings.
func (f Facts) recreationNotes(t *fsm.DeletedTopic, brokers []string) []Note {
	if isRecent := time.Since(time.UnixMilli(t.Millis)) < recreationTime; !isRecent || len(brokers) == 0 || t.IsStatic {
		return nil
	}
	return []Note{{
		Title: shell.Word(t.Name) + " has had other settings", Change: f.deletionEvent(t),
		Advice: fmt.Sprintf("After its deletion, it was created again on %s, possibly by a producer. "+
			"To see its former settings, run:", joinNames(brokers)),
		Command: shell.Command("namesrv topic undelete --dry-run", t.Name),
	}}
}

func (f Facts) deletedNote(t *fsm.DeletedTopic) Note {
	n := Note{
		Title: shell.Word(t.Name) + " has no route", Change: f.deletionEvent(t),
		Advice:  "If the deletion was a mistake, recreate the topic with its former settings:",
		Command: shell.Command("namesrv topic undelete", t.Name),
	}
	if t.IsStatic {
		n.Advice, n.Command = "It was a static topic. To create it again, use mqadmin updateStaticTopic.", ""
	}
	return n
}

// deletionEvent returns the event of a deletion, or a substitute if the history no longer lists it for this topic.
func (f Facts) deletionEvent(t *fsm.DeletedTopic) *api.Event {
	at := time.UnixMilli(t.Millis).UTC()
	if e := f.last(func(e api.Event) bool {
		return e.Kind == history.Topic && e.Time.Equal(at) && slices.Contains(e.Topics, t.Name)
	}); e != nil {
		return e
	}
	return &api.Event{Time: at, Kind: history.Topic, Title: t.Name + " was deleted", Why: "a program deleted the topic"}
}

// QueriedDeletions returns one sentence for each deleted topic that clients still query. The argument may be nil.
func QueriedDeletions(found *api.QueriedDeletions) (sentences []string) {
	if found == nil {
		return nil
	}
	for _, t := range found.Topics {
		age := "less than a minute"
		if minutes := int(time.Since(t.Deleted).Minutes()); minutes > 0 {
			age = fmt.Sprintf("%d min", minutes)
		}
		sentences = append(sentences, fmt.Sprintf("Clients still query %s, which was deleted %s ago. "+
			"If that was a mistake, run: %s", shell.Word(t.Name), age,
			shell.Command("namesrv topic undelete", t.Name)))
	}
	if found.Unchecked > 0 {
		sentences = append(sentences, fmt.Sprintf("Other deleted topics that clients may still query: %d. "+
			"To see the deletions, run: namesrv events", found.Unchecked))
	}
	return sentences
}
