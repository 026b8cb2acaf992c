package web

import (
	"regexp"
	"slices"
	"strings"

	"namesrv/admin/api"
	"namesrv/internal/util/sanitize"
)

// sentencePart is a part of a sentence: plain text, a link or a shell command.
type sentencePart struct {
	link
	Command bool
}

var (
	// commandName matches a command without its arguments.
	commandName = regexp.MustCompile(`\b(?:mqadmin [a-z]+[A-Z]\w+|namesrv (?:doctor|events|recover|status|token|` +
		`(?:access|broker|client|cluster|config|controller|kv|snapshot|topic|view) [a-z][a-z-]*))\b`)
	// arguments matches words that are plain or quoted by shell.Word, and so cannot start another command. They must
	// extend to the end of the sentence, or to a shell comment.
	arguments = regexp.MustCompile(`^((?: (?:[\w.,:/@%+=-]*[\w:/@%+=-]|'[^']*'|\\')+)*)(?:\.?$| # )`)
)

// sentence splits a sentence about some objects into commands, links to the objects, and the text between them. A command
// at the beginning or after a colon includes the rest of the sentence, except for a comment. Elsewhere it has no
// arguments.
func sentence(s string, about []api.Object) (pieces []sentencePart) {
	addText := func(part string) {
		for _, l := range linkObjects(part, about) {
			pieces = append(pieces, sentencePart{link: l})
		}
	}
	for at := findCommand(s, about); at != nil; at = findCommand(s, about) {
		before, end := s[:at[0]], at[1]
		mayHaveArguments := before == "" || strings.HasSuffix(before, ": ")
		if match := arguments.FindStringSubmatch(s[end:]); match != nil && mayHaveArguments {
			end += len(match[1])
		}
		addText(before)
		pieces = append(pieces, sentencePart{link{Text: sanitize.Text(s[at[0]:end])}, true})
		if s = s[end:]; s == "." {
			s = ""
		} else if comment, ok := strings.CutPrefix(s, " # "); ok && comment != "" {
			s = " " + asSentence(comment, about)
		}
	}
	addText(s)
	return pieces
}

// findCommand returns where the name of the first command begins and ends, or nil. It finds none if an object could be
// mistaken for a command, because anyone can choose the name of a topic or broker.
func findCommand(s string, about []api.Object) []int {
	if slices.ContainsFunc(about, func(o api.Object) bool {
		return strings.Contains(o.Name, " ") && (strings.Contains(o.Name, "namesrv") || strings.Contains(o.Name, "mqadmin"))
	}) {
		return nil
	}
	return commandName.FindStringIndex(s)
}

// step is one line of the instructions for solving a problem.
type step struct {
	Command string         // a shell command, or ""
	ByHand  []sentencePart // what to do by hand, if there is no Command
}

// shownSteps is how many lines of the instructions for a problem are visible at first. The viewer can unfold the
// others.
const shownSteps = 3

type steps struct{ First, More []step }

// stepsOf splits the instructions for solving a problem into lines.
func stepsOf(fix string, about []api.Object) steps {
	var all []step
	for line := range strings.SplitSeq(fix, "\n") {
		words, byHand := strings.CutPrefix(line, "# ")
		switch {
		case !byHand && line != "":
			all = append(all, step{Command: sanitize.Text(line)})
		case words != "":
			all = append(all, step{ByHand: sentence(asSentence(words, about), about)})
		}
	}
	first := min(len(all), shownSteps)
	return steps{all[:first], all[first:]}
}

// asSentence adds a capital letter and a full stop. It leaves a command at the beginning as it is.
func asSentence(words string, about []api.Object) string {
	if at := findCommand(words, about); (at == nil || at[0] > 0) && 'a' <= words[0] && words[0] <= 'z' {
		words = strings.ToUpper(words[:1]) + words[1:]
	}
	if !strings.HasSuffix(words, ":") && !strings.HasSuffix(words, ".") {
		words += "."
	}
	return words
}
