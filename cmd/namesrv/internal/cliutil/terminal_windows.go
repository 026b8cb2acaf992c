package cliutil

import (
	"github.com/urfave/cli/v2"
)

// awaitInput returns at once, because Ctrl+C interrupts a read from a console.
func awaitInput(*cli.Context) bool { return true }
