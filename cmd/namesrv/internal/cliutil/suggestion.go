package cliutil

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/internal/settings"
)

// SimilarTo returns a hint with the command that the user probably meant. The typed name can be misspelled, or be the
// beginning of a command's name. The result is "" if no command is similar. The cli library has a similar function, but
// it always suggests a command, even an unrelated one.
func SimilarTo(name string, commands []*cli.Command) string {
	for _, command := range commands {
		if len(name) > 1 && strings.HasPrefix(command.Name, name) && command.Name != name && !command.Hidden {
			return DidYouMean(command.Name)
		}
	}
	return DidYouMean(settings.Closest(name, NamesOf(commands)))
}

// DidYouMean returns the hint that suggests a name, or "" if the name is empty.
func DidYouMean(name string) string {
	if name == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", name)
}

// SuggestList adds a hint to a "not found" error: a command that prints the existing names, such as "namesrv broker
// list". Commands that change something do not suggest a similar name, because users could then change the wrong broker
// or topic.
func SuggestList(err error, command string) error {
	if api.IsNotFound(err) && command != "" {
		return fmt.Errorf("%w; see: %s", err, command)
	}
	return err
}

// SuggestSimilar adds a hint to a "not found" error: the existing name that is most similar to the given one. If none
// is similar, the hint is listCommand, such as "namesrv topic list", which prints all existing names.
func SuggestSimilar(err error, name string, allNames func() []string, listCommand string) error {
	if api.IsNotFound(err) {
		if similar := settings.Closest(name, allNames()); similar != "" {
			return fmt.Errorf("%w%s", err, DidYouMean(similar))
		}
	}
	return SuggestList(err, listCommand)
}

// NamesOf returns the names of the commands that are not hidden.
func NamesOf(commands []*cli.Command) []string {
	var names []string
	for _, command := range commands {
		if !command.Hidden {
			names = append(names, command.Name)
		}
	}
	return names
}
