package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/internal/settings"
)

// similarTo returns a hint with the command that the user probably meant. The typed name can be misspelled, or be the
// beginning of a command's name. The result is "" if no command is similar. The cli library has a similar function, but
// it always suggests a command, even an unrelated one.
func similarTo(name string, commands []*cli.Command) string {
	for _, command := range commands {
		if len(name) > 1 && strings.HasPrefix(command.Name, name) && command.Name != name && !command.Hidden {
			return didYouMean(command.Name)
		}
	}
	return didYouMean(settings.Closest(name, namesOf(commands)))
}

func didYouMean(name string) string {
	if name == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", name)
}

// suggestList adds a hint to a "not found" error: a command that prints the existing names, such as "namesrv broker
// list". Commands that change something do not suggest a similar name, because users could then change the wrong broker
// or topic.
func suggestList(err error, command string) error {
	if isNotFound(err) {
		return fmt.Errorf("%w; see: %s", err, command)
	}
	return err
}

func isNotFound(err error) bool {
	var failed *api.Error
	return errors.As(err, &failed) && failed.Kind == api.KindNotFound
}

// suggestSimilar adds a hint to a "not found" error: the existing name that is most similar to the given one. If none
// is similar, the hint is listCommand, such as "namesrv topic list", which prints all existing names.
func suggestSimilar(err error, name string, allNames func() []string, listCommand string) error {
	if isNotFound(err) {
		if similar := settings.Closest(name, allNames()); similar != "" {
			return fmt.Errorf("%w%s", err, didYouMean(similar))
		}
	}
	return suggestList(err, listCommand)
}
