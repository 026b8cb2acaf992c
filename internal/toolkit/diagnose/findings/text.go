package findings

import (
	"fmt"
	"strings"

	"namesrv/internal/util/shell"
)

// byHand returns a shell comment for Finding.Fix. It describes a step that somebody has to do by hand.
func byHand(format string, args ...any) string {
	return "# " + shell.ReplaceHidden(fmt.Sprintf(format, args...))
}

// withNoun returns a number with a noun, such as "3 brokers".
func withNoun(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// sentenceStart returns the beginning of a sentence about n names. The slice must contain at least the first three.
// It uses the format string singular for one name, and plural for several.
func sentenceStart(names []string, n int, singular, plural string) string {
	if n == 1 {
		return fmt.Sprintf(singular, names[0])
	}
	return fmt.Sprintf(plural, joinFirst(names, n))
}

// joinNames joins names for a sentence, such as "a, b and c". It includes at most three names.
func joinNames(names []string) string { return joinFirst(names, len(names)) }

// joinFirst is like joinNames for a list of n names, but needs only the first three of them.
func joinFirst(names []string, n int) string {
	switch {
	case n == 0:
		return "none"
	case n == 1:
		return names[0]
	case n <= 3:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	default:
		return fmt.Sprintf("%s and %d more", strings.Join(names[:3], ", "), n-3)
	}
}
