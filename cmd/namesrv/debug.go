package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"os"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/admin/api"
	"namesrv/cmd/namesrv/internal/cliutil"
	"namesrv/internal/util/files"
	"namesrv/internal/util/sanitize"
)

const flagProfileDuration = "duration"

func debugCommand() *cli.Command {
	flags := cliutil.ClientFlagsWithin(15*time.Second,
		cliutil.DurationFlag(flagProfileDuration, "`DURATION` of the CPU profile, up to 2m; 0s skips it", 10*time.Second))
	for _, flag := range flags {
		if list, ok := flag.(*cli.StringSliceFlag); ok && list.Name == cliutil.FlagAdmin {
			list.Usage = "HTTP API addresses (`URL,...`) of all peers to collect from"
		}
	}
	return &cli.Command{
		Name:      "debug",
		Usage:     "collect diagnostics and profiles into an archive for a bug report",
		ArgsUsage: "[FILE]",
		Description: "Collects versions, settings, status, findings, recent events, metrics, and goroutine, heap\n" +
			"and CPU profiles from every peer in --admin. It works without a quorum, and lists what it could not\n" +
			"collect. The exit code is 0 if an archive was written, even a partial one.\n\n" +
			"FILE must not exist, and defaults to namesrv-debug-TIME.tar.gz. If FILE is -, the archive is\n" +
			"written to standard output and its summary to standard error. The archive reveals names and\n" +
			"addresses, but no secrets or KV values: see docs/troubleshooting.md.\n\n" +
			"If each peer has its own token, as is the default in Compose and Kubernetes, run it on each peer.\n\n" +
			"Examples:\n  namesrv debug\n" +
			"  kubectl exec namesrv-0 -- namesrv debug - > namesrv-0.tar.gz\n" +
			"  namesrv debug report.tar.gz --admin ns1:9874,ns2:9874,ns3:9874 --token-file admin-token",
		Flags: flags, Action: runDebug,
	}
}

// debugResult is the output of namesrv debug.
type debugResult struct {
	File      string   `json:"file"`
	Collected int      `json:"collected"`
	Missing   []string `json:"missing"`
}

func runDebug(c *cli.Context) error {
	duration := c.Duration(flagProfileDuration)
	if duration < 0 || duration > api.MaxProfileSeconds*time.Second || duration%time.Second != 0 {
		return cliutil.Usagef(c, "--duration %s: use whole seconds from 0s to %ds", duration, api.MaxProfileSeconds)
	}
	peers, err := cliutil.AllPeers(c)
	if err != nil {
		return err
	}
	started := time.Now().UTC().Truncate(time.Second)
	progress := log.New(c.App.ErrWriter, "", 0)
	if c.String(cliutil.FlagOutput) == cliutil.OutputJSON {
		progress.SetOutput(io.Discard)
	}
	collector := debugCollector{timeout: c.Duration(cliutil.FlagTimeout), duration: duration, progress: progress}
	result := debugResult{File: cmp.Or(c.Args().First(), started.Format(datedDebug)+".tar.gz")}
	err = withDebugOutput(c, result.File, func(w io.Writer) error {
		collected, missing, err := collector.collect(c.Context, peers)
		if err != nil {
			return err
		}
		result.Collected, result.Missing = len(collected), missing
		return writeDebugArchive(w, started, collected, missing)
	})
	if err != nil {
		return err
	}
	return cliutil.Show(c, result, result.text)
}

// withDebugOutput calls write with a new file, which it removes on failure, or with standard output. In the latter
// case, the rest of the command's output goes to standard error.
func withDebugOutput(c *cli.Context, path string, write func(io.Writer) error) error {
	if path == standardStream {
		if err := refuseTerminalOutput(c); err != nil {
			return err
		}
		stdout := c.App.Writer
		c.App.Writer = c.App.ErrWriter
		return write(stdout)
	}
	file, err := createDebugFile(path)
	if err != nil {
		return err
	}
	if err := cmp.Or(write(file), file.Close()); err != nil {
		_ = os.Remove(path) // the first error is the one to report
		return err
	}
	return nil
}

func createDebugFile(path string) (*os.File, error) {
	file, err := files.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("%s already exists: choose another file name", path)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot create the archive: %w", err)
	}
	return file, nil
}

func (r debugResult) text(w io.Writer) {
	if len(r.Missing) > 0 {
		fmt.Fprintln(w, "Could not collect:")
	}
	for _, line := range r.Missing {
		fmt.Fprintln(w, "  "+sanitize.Text(line))
	}
	written := sanitize.Text(r.File)
	if r.File == standardStream {
		written = "the archive to standard output"
	}
	fmt.Fprintf(w, "Wrote %s (%d of %d items). It reveals names and addresses, so review it before sharing.\n",
		written, r.Collected, r.Collected+len(r.Missing))
}
