package removalcause

import (
	"fmt"
	"strings"
	"time"
)

// Kind says how the failure of a broker was detected.
type Kind int

// The kinds of causes.
const (
	Unknown Kind = iota // the text was not written by this package
	Closed              // the broker closed its last connection
	Unseen              // it did not register after all peers had restarted
	Orphan              // only probes had kept it in the routes, and they began to fail
	Mute                // its registration was overdue, and it did not respond to a ping
	Silent              // it sent nothing until its deadline
)

// Cause is the reason why a broker was removed.
type Cause struct {
	Kind    Kind
	Timeout time.Duration // the timeout that expired, for Mute and Silent; texts round it to seconds
}

const (
	seconds   = "%d" // stands for Cause.Timeout in a symptom
	separator = ": " // between the symptom and the guess
	hangs     = "the process hangs, or its machine or network has failed"
)

// wordings contains what was observed for each kind, and the probable explanation.
var wordings = map[Kind]struct{ symptom, guess string }{
	Closed: {"last connection closed", "its process has probably ended"},
	Unseen: {"did not register after the name servers restarted", "it is down, or has another name now"},
	Orphan: {"registered with no reachable peer, and probes began to fail",
		"it is down, or its name or role has changed"},
	Mute:   {"overdue, and did not answer within " + seconds + " s", hangs},
	Silent: {"silent for " + seconds + " s", hangs},
}

// Symptom returns what was observed, without a guess at the explanation. It is "" for Unknown.
func (c Cause) Symptom() string {
	return strings.Replace(wordings[c.Kind].symptom, seconds, fmt.Sprintf("%.0f", c.Timeout.Seconds()), 1)
}

// String returns the text for the history: the symptom and its probable explanation. It is "" for Unknown.
func (c Cause) String() string {
	if c.Kind == Unknown {
		return ""
	}
	return c.Symptom() + separator + wordings[c.Kind].guess
}

// Parse returns the cause for a result of [Cause.String] or [Cause.Symptom]. Any other text has the kind Unknown.
func Parse(text string) Cause {
	symptom, _, _ := strings.Cut(text, separator)
	for kind, wording := range wordings {
		var timeout int64
		_, _ = fmt.Sscanf(symptom, wording.symptom, &timeout) // fails if the wording has no timeout
		if c := (Cause{kind, time.Duration(timeout) * time.Second}); c.Symptom() == symptom {
			return c
		}
	}
	return Cause{}
}
