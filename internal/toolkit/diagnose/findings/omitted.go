package findings

import (
	"fmt"
	"slices"
)

// Limits for the findings of one rule. Without them, a client could cause any number by registering brokers.
const (
	maxPerRule = 100  // listed; one more finding counts the others
	maxKept    = 1000 // available to the explanations of single topics and brokers; a rule may stop at this number
)

// withOverflow returns at most maxKept findings. The last one counts those that are discarded.
func withOverflow(found []Finding) []Finding {
	if len(found) > maxKept {
		found[maxKept-1].discarded = len(found) - maxKept
		return found[:maxKept]
	}
	return found
}

// shortened replaces the findings beyond maxPerRule with a summary. Those of one rule must be adjacent.
func shortened(found []Finding) []Finding {
	var listed []Finding
	for len(found) > 0 {
		n := slices.IndexFunc(found, func(f Finding) bool { return f.Rule != found[0].Rule })
		if n < 0 {
			n = len(found)
		}
		if listed = append(listed, found[:min(n, maxPerRule)]...); n > maxPerRule {
			listed = append(listed, summaryOf(found[maxPerRule:n]))
		}
		found = found[n:]
	}
	return listed
}

func summaryOf(hidden []Finding) Finding {
	first := hidden[0]
	f := Finding{Rule: first.Rule, Since: first.Since, Follows: first.Follows, Omitted: len(hidden), hidden: hidden,
		Affects: fmt.Sprintf("Only the first %d problems of one kind are listed.", maxPerRule),
		Fix: byHand("fix the listed ones to see more, or run: namesrv topic explain NAME") + "\n" +
			byHand("for a broker, run: namesrv broker explain NAME")}
	for _, h := range hidden {
		f.Omitted, f.Broken = f.Omitted+h.discarded, f.Broken || h.Broken
		if h.Since.Before(f.Since) {
			f.Since = h.Since
		}
		if len(f.About) < maxAbout && len(h.About) > 0 {
			f.About = append(f.About, h.About[0])
		}
	}
	count := withNoun(f.Omitted, "more problem", "more problems")
	if f.isIncomplete() {
		count = "At least " + count
	}
	f.Title = fmt.Sprintf("%s of the kind %s, not listed here", count, f.Rule)
	return f
}

// isIncomplete reports whether a summary may stand for findings that were not kept.
func (f Finding) isIncomplete() bool { return maxPerRule+len(f.hidden) >= maxKept }

// incomplete returns the summaries that may hide a problem of any topic or broker.
func incomplete(found []Finding) (summaries []Finding) {
	for _, f := range found {
		if f.isIncomplete() {
			f.Affects = "There are too many to tell whether one of them applies here."
			f.Fix = byHand("fix the listed problems first") + "\nnamesrv doctor"
			summaries = append(summaries, f)
		}
	}
	return summaries
}

// Expanded replaces each summary with the findings that it stands for. They must come from FirstSeen.Check.
func Expanded(found []Finding) []Finding {
	all := make([]Finding, 0, len(found))
	for _, f := range found {
		if f.Omitted == 0 {
			all = append(all, f)
		}
		all = append(all, f.hidden...)
	}
	return all
}

// Count returns the number of problems, including those that the list leaves out.
func Count(problems []RootCause) (count int) {
	for _, p := range problems {
		count += max(1, p.Omitted)
	}
	return count
}
