package shell

import (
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
	return "'" + strings.ReplaceAll(ReplaceHidden(text), "'", `'\''`) + "'"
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

// ReplaceHidden replaces characters that a terminal would interpret or hide, or that would end a comment in a shell
// command.
func ReplaceHidden(text string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) || unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector) {
			return '?'
		}
		return r
	}, text)
}
