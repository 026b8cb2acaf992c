//go:build unix

package cliutil

import (
	"errors"
	"os"

	"github.com/urfave/cli/v2"
	"golang.org/x/sys/unix"
)

// awaitInput waits until the terminal has a line. It returns false after Ctrl+C, which would not interrupt a read.
func awaitInput(c *cli.Context) bool {
	const pollMillis = 100
	input := []unix.PollFd{{Fd: int32(c.App.Reader.(*os.File).Fd()), Events: unix.POLLIN}}
	for c.Context.Err() == nil {
		if n, err := unix.Poll(input, pollMillis); n > 0 || err != nil && !errors.Is(err, unix.EINTR) {
			return true
		}
	}
	return false
}
