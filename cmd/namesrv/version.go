package main

import (
	"cmp"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
)

// release is the number of the newest release in CHANGELOG.md.
const release = "1.11.0"

// These variables describe the build. Release builds set them with -ldflags "-X main.version=...", see the script
// scripts/release.
var (
	version string
	commit  string // full hash of the Git commit
	date    string // time of the commit, as in RFC 3339
)

// programVersion returns the version of a release build, or the one given to "go install". Other builds add the Git
// commit to the number of the release, as in 1.0.0+4ee8b8fb0c1d, or "devel" if it is not known. Peers compare this text
// to notice different programs.
func programVersion() string {
	if version != "" {
		return version
	}
	if info, ok := debug.ReadBuildInfo(); ok && downloadedVersion(info.Main) != "" {
		return downloadedVersion(info.Main)
	}
	if commit := programCommit(); len(commit) >= 12 {
		return release + "+" + commit[:12]
	}
	return release + "+devel"
}

// downloadedVersion returns the version of a module that the go command downloaded, without the "v" as in a release
// build. It returns "" for a clone, which has no checksum, and whose version Go only guesses from the Git tags.
func downloadedVersion(module debug.Module) string {
	if module.Sum == "" {
		return ""
	}
	return strings.TrimPrefix(module.Version, "v")
}

// programCommit returns the full hash of the Git commit, or "" if it is not known.
func programCommit() string { return cmp.Or(commit, buildSetting("vcs.revision")) }

// programDate returns the time of the Git commit, or "" if it is not known.
func programDate() string { return cmp.Or(date, buildSetting("vcs.time")) }

// buildSetting returns a value from the build information of the binary, such as the Git commit, or
// "" if there is none.
func buildSetting(key string) string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	for _, setting := range info.Settings {
		if setting.Key == key {
			return setting.Value
		}
	}
	return ""
}

func versionCommand() *cli.Command {
	return &cli.Command{
		Name:  "version",
		Usage: "print the version, Git commit and commit date of this binary",
		Description: "To see the versions of running peers, run \"namesrv cluster members\".\n\n" +
			"Example:\n  namesrv version -o json",
		Flags: []cli.Flag{cliutil.OutputFlag()},
		Action: func(c *cli.Context) error {
			shown := map[string]string{
				"version": programVersion(),
				"commit":  programCommit(),
				"date":    programDate(),
				"go":      runtime.Version(),
				"system":  runtime.GOOS + "/" + runtime.GOARCH,
			}
			return cliutil.Show(c, shown, func(w io.Writer) {
				fmt.Fprintf(w, "namesrv %s (commit %s, %s, %s, %s)\n", shown["version"], cmp.Or(shown["commit"], "unknown"),
					cmp.Or(shown["date"], "date unknown"), shown["go"], shown["system"])
			})
		},
	}
}
