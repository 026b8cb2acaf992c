package removalcause

import (
	"strings"
	"testing"
	"time"
)

// TestStoredTexts pins the texts that released versions have written to Raft logs and backups. Never edit one: if a
// wording changes, Parse must still recognize the old text.
func TestStoredTexts(t *testing.T) {
	const hangs = ": the process hangs, or its machine or network has failed"
	stored := map[Cause]string{
		{Kind: Closed}: "last connection closed: its process has probably ended",
		{Kind: Unseen}: "did not register after the name servers restarted: it is down, or has another name now",
		{Kind: Orphan}: "registered with no reachable peer, and probes began to fail: " +
			"it is down, or its name or role has changed",
		{Mute, 5 * time.Second}:   "overdue, and did not answer within 5 s" + hangs,
		{Silent, 2 * time.Minute}: "silent for 120 s" + hangs,
	}
	if len(stored) != len(wordings) {
		t.Errorf("%d of %d wordings are pinned", len(stored), len(wordings))
	}
	for cause, text := range stored {
		symptom, _, _ := strings.Cut(text, ": ")
		if cause.String() != text || cause.Symptom() != symptom {
			t.Errorf("text %q with symptom %q, want %q", cause, cause.Symptom(), text)
		}
		for _, text := range []string{text, symptom} {
			if got := Parse(text); got != cause {
				t.Errorf("Parse(%q) = %#v, want %#v", text, got, cause)
			}
		}
	}
}

func TestTimeoutIsRoundedToSeconds(t *testing.T) {
	if got := Parse(Cause{Silent, 2700 * time.Millisecond}.String()); got != (Cause{Silent, 3 * time.Second}) {
		t.Errorf("got %#v, want a silence of 3 s", got)
	}
}

func TestOtherTextsAreUnknown(t *testing.T) {
	for _, text := range []string{"", "evicted", "silent for a while", "silent for 3 seconds", "note: silent for 3 s"} {
		if got := Parse(text); got != (Cause{}) || got.String() != "" {
			t.Errorf("Parse(%q) = %#v with the text %q", text, got, got)
		}
	}
}
