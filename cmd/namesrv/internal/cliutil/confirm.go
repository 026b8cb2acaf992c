package cliutil

import (
	"bufio"
	"errors"
	"fmt"
	"strings"

	"namesrv/internal/util/terminal"

	"github.com/urfave/cli/v2"
)

// FlagDryRun is the flag with which a command only shows what it would change.
const FlagDryRun = "dry-run"

// Confirm asks a question, and returns an error unless the answer is yes. It asks only if input and all output are a
// terminal, so that scripts never wait for a response. Otherwise it returns an error that names --yes. The caller must
// define that flag, and skip the call if it is set.
func Confirm(c *cli.Context, question string) error { return ConfirmWith(c, "yes", question) }

// ConfirmWith is [Confirm] for a question that another flag answers.
func ConfirmWith(c *cli.Context, flag, question string) error {
	if !terminal.Is(c.App.Reader) || !terminal.IsOutput(c.App.Writer) || !terminal.IsOutput(c.App.ErrWriter) {
		return fmt.Errorf(`cannot ask "%s" without a terminal, so nothing was changed; `+
			"to confirm, repeat the command with --%s", question, flag)
	}
	fmt.Fprintf(c.App.ErrWriter, "%s [y/N] ", question)
	if !awaitInput(c) {
		return errors.New("nothing was changed")
	}
	answer, _ := bufio.NewReader(c.App.Reader).ReadString('\n') // the end of the input means no
	if answer = strings.ToLower(strings.TrimSpace(answer)); answer == "y" || answer == "yes" {
		return nil
	}
	return errors.New("nothing was changed")
}
