package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/files"
	"namesrv/internal/util/input"
)

// maxImportBytes is the size of the largest secret file or keys file that a server reads.
const maxImportBytes = 1 << 20

var errEmptyStdin = errors.New("standard input is empty (kubectl exec and docker exec need -i)")

// importedFile is the JSON output of the commands that install a file of secrets.
type importedFile struct {
	File string `json:"file"`
}

// importFlags returns the flags for importFile. The destination is a flag of the server and shares its environment
// variable, so that it can be omitted in a peer's container.
func importFlags(destination, forceUsage string) []cli.Flag {
	flags := cliutil.WithEnvironment([]cli.Flag{&cli.StringFlag{Name: destination, Usage: "destination " +
		"`FILE`, as configured on the peer"}})
	return append(flags, &cli.BoolFlag{Name: flagForce, Usage: forceUsage}, cliutil.OutputFlag())
}

// importFile copies the first argument to the path in the destination flag. The text must pass check. Replacing an
// existing file also requires checkChange to pass, or --force.
func importFile(c *cli.Context, destination string, check func(text string) error,
	checkChange func(current, next string) error) error {
	path := c.String(destination)
	if path == "" {
		return cliutil.Usagef(c, "--%s is required", destination)
	}
	source, text, err := readTextArgument(c, maxImportBytes)
	if err != nil {
		return err
	}
	if err := check(text); err != nil {
		return fmt.Errorf("%s: %w; nothing was changed", source, err)
	}
	current, err := input.ReadText(path, maxImportBytes)
	if err == nil {
		err = checkChange(current, text)
	}
	isSafe := err == nil || errors.Is(err, fs.ErrNotExist)
	if !isSafe && !c.Bool(flagForce) {
		return fmt.Errorf("%s was not replaced: %w; use --force to replace it anyway", path, err)
	}
	if err := files.Replace(path, []byte(text), 0o600); err != nil {
		return err
	}
	return cliutil.Show(c, importedFile{File: path}, func(w io.Writer) { printLines(w, "wrote ", path) })
}

// readTextArgument reads the text file that is the first argument, or standard input for "-". It also returns a name
// for error messages.
func readTextArgument(c *cli.Context, limit int64) (name, text string, err error) {
	var raw []byte
	if name = c.Args().First(); name == standardStream {
		name = "standard input"
		raw, err = io.ReadAll(io.LimitReader(c.App.Reader, limit+1))
	} else {
		raw, err = files.Read(name, limit)
	}
	if err != nil {
		return "", "", err
	}
	if int64(len(raw)) > limit {
		return "", "", fmt.Errorf("%s exceeds the limit of %d bytes", name, limit)
	}
	if text, err = input.Text(raw); err != nil {
		return "", "", fmt.Errorf("%s: %w; nothing was changed", name, err)
	}
	if c.Args().First() == standardStream && input.Trim(text) == "" {
		return "", "", fmt.Errorf("%w; nothing was changed", errEmptyStdin)
	}
	return name, text, nil
}
