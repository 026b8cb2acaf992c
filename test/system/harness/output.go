package harness

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// varying matches what differs between two runs of a command: numbers, times, addresses and the roles of the peers.
var varying = regexp.MustCompile(`\b(\d[\w.:]*|leader|follower)\b`)

// CheckOutput compares the sample output on a page with real output. The sample is the first "text" block that contains
// the given text. It may leave out lines, and differ in numbers, in the width of columns and in which peer leads.
func CheckOutput(t *testing.T, page, containing, output string) {
	t.Helper()
	blocks := PageBlocks(t, page, "text")
	at := slices.IndexFunc(blocks, func(b PageBlock) bool { return strings.Contains(b.Text, containing) })
	if at < 0 {
		t.Fatalf("docs/%s has no sample output with %q", page, containing)
	}
	remaining := comparableLines(output)
	for _, line := range comparableLines(blocks[at].Text) {
		found := slices.Index(remaining, line)
		if found < 0 {
			t.Errorf("docs/%s shows %q, but the real output is:\n%s", page, line, output)
			return
		}
		remaining = remaining[found+1:]
	}
}

func comparableLines(text string) (lines []string) {
	for line := range strings.Lines(varying.ReplaceAllString(text, "*")) {
		if words := strings.Fields(line); len(words) > 0 {
			lines = append(lines, strings.Join(words, " "))
		}
	}
	return lines
}
