package main

import (
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/terminal"
)

// maxNamedTopics is how many topics of each kind a warning names without --dry-run.
const maxNamedTopics = 10

func warnf(c *cli.Context, format string, args ...any) {
	fmt.Fprintf(c.App.ErrWriter, "namesrv: warning: %s\n", fmt.Sprintf(format, args...))
}

// warnAboutTopics prints a warning unless the list is empty. The format has one %s, for a count such as "2 topics".
// Only a dry run prints a long list in full.
func warnAboutTopics(c *cli.Context, format string, topics []string) {
	if len(topics) == 0 {
		return
	}
	limit := maxNamedTopics
	if c.Bool(cliutil.FlagDryRun) {
		limit = len(topics)
	}
	warnf(c, format+": %s", terminal.Quantity(len(topics), "topic", "topics"), joinTopics(topics, limit))
}

// joinTopics lists at most limit topics, and counts the rest.
func joinTopics(topics []string, limit int) string {
	text := sanitize.Text(strings.Join(topics[:min(len(topics), limit)], ", "))
	if more := len(topics) - limit; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
