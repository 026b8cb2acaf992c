package findings

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

var plainWord = regexp.MustCompile(`^[A-Za-z0-9_.,:/@%+=-]+$`)

// Word quotes a text for the shell, so that it is one word there. Anyone can register names, and people paste commands
// into their shell. Control characters become question marks: they cannot be part of names that RocketMQ accepts.
func Word(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(replaceHidden(text), "'", `'\''`) + "'"
}

// Command returns a shell command with the given arguments, for example names of brokers. Any client can choose such a
// name. If one begins with "-", the program would take it for an option, so Command writes "--" in front of the
// arguments.
func Command(command string, args ...string) string {
	if slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-") }) {
		command += " --"
	}
	for _, arg := range args {
		command += " " + Word(arg)
	}
	return command
}

// Option returns an option of mqadmin with its value. There is no space between them if the value begins with "-", as
// in -t-topic. Otherwise, mqadmin would take the value for another option.
func Option(name, value string) string {
	if strings.HasPrefix(value, "-") {
		return name + Word(value)
	}
	return name + " " + Word(value)
}

// replaceHidden replaces characters that a terminal would interpret or hide, or that would end a comment in a shell
// command.
func replaceHidden(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) || unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector) {
			return '?'
		}
		return r
	}, text)
}

// byHand returns a shell comment for Finding.Fix. It describes a step that somebody has to do by hand.
func byHand(format string, args ...any) string {
	return "# " + replaceHidden(fmt.Sprintf(format, args...))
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
