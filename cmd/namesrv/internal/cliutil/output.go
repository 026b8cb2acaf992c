package cliutil

import (
	"encoding/json/jsontext"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/internal/util/files"
	"namesrv/internal/util/jsonout"
	"namesrv/internal/util/sanitize"
	"namesrv/internal/util/terminal"
)

// Values of the flag --output.
const (
	OutputTable = "table"
	OutputJSON  = "json"
)

// OutputFlag returns the flag --output.
func OutputFlag() cli.Flag {
	return WithEnvironment([]cli.Flag{
		&cli.StringFlag{Name: FlagOutput, Aliases: []string{"o"}, Usage: "output `FORMAT`: table, or json for scripts",
			Value: OutputTable},
	})[0]
}

// CheckOutput returns an error if --output names an unknown format.
func CheckOutput(c *cli.Context) error {
	switch output := c.String(FlagOutput); output {
	case OutputTable, OutputJSON, "":
		return nil
	default:
		return Usagef(c, "-o %q: use table or json", output)
	}
}

// Show prints a result as JSON if the user gave -o json. Otherwise it calls printTable, which prints the same result as
// text for people.
func Show(c *cli.Context, value any, printTable func(w io.Writer)) error {
	if c.String(FlagOutput) == OutputJSON {
		return jsonout.Write(sanitize.JSON(c.App.Writer), value, jsontext.WithIndent("  "))
	}
	w := &terminal.CheckedWriter{W: c.App.Writer}
	printTable(w)
	return w.Err
}

// WithoutRepetition removes columns that have the same value in every row. It removes only columns with the given
// optional headings.
func WithoutRepetition(heading []string, rows [][]string, optional ...string) ([]string, [][]string) {
	repeated := func(column int) bool {
		return slices.Contains(optional, heading[column]) &&
			!slices.ContainsFunc(rows, func(row []string) bool { return row[column] != rows[0][column] })
	}
	var kept []int
	for column := range heading {
		if !repeated(column) {
			kept = append(kept, column)
		}
	}
	pick := func(row []string) []string {
		cells := make([]string, len(kept))
		for i, column := range kept {
			cells[i] = row[column]
		}
		return cells
	}
	short := make([][]string, len(rows))
	for i, row := range rows {
		short[i] = pick(row)
	}
	return pick(heading), short
}

// FormatAge formats a time span in milliseconds for a table, with one unit. It returns "" for a negative time span,
// which means that the time is unknown.
func FormatAge(millis int64) string {
	d := time.Duration(millis) * time.Millisecond
	switch {
	case millis < 0:
		return ""
	case d < 2*time.Minute:
		return fmt.Sprintf("%ds", d/time.Second)
	case d < 2*time.Hour:
		return fmt.Sprintf("%dm", d/time.Minute)
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return fmt.Sprintf("%dd", d/(24*time.Hour))
}

// OutputArgument returns the only argument of a command, which is the path of the file to write. If the command cannot
// write there, OutputArgument returns an error, so that the command fails before it contacts a server. The
// argument "-" means standard output.
func OutputArgument(c *cli.Context) (string, error) {
	path := c.Args().First()
	if path == "-" {
		return path, nil
	}
	if isStandardOutput(path) { // if standard output is a file, replacing this file would delete the output of other commands
		return "", Usagef(c, "%s is the standard output of this command and cannot be overwritten: "+
			"specify a regular file, or - for standard output", path)
	}
	_, err := files.Target(path)
	return path, err
}

// isStandardOutput reports whether a path names the same file as the standard output or standard error of this process,
// as /dev/stdout does.
func isStandardOutput(path string) bool {
	file, err := os.Stat(path)
	if err != nil {
		return false
	}
	for _, printed := range []*os.File{os.Stdout, os.Stderr} {
		if info, err := printed.Stat(); err == nil && os.SameFile(file, info) {
			return true
		}
	}
	return false
}

// ReadsTerminal reports whether the standard input of a command is a terminal.
func ReadsTerminal(c *cli.Context) bool { return terminal.Is(c.App.Reader) }

// PrintValue prints a stored value and a newline. If the output is a terminal, it escapes control
// characters, which the terminal would interpret.
func PrintValue(w io.Writer, value string) {
	if terminal.IsOutput(w) {
		lines := strings.Split(value, "\n")
		for i, line := range lines {
			lines[i] = sanitize.Text(line)
		}
		value = strings.Join(lines, "\n")
	}
	fmt.Fprintln(w, value)
}

// YesNo formats a truth value for a table.
func YesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

// Number formats a number for a table.
func Number[T int | int32 | int64 | uint64](n T) string { return fmt.Sprint(n) }

// JoinLines turns several lines into one, for an error message.
func JoinLines(lines []string) string { return strings.Join(lines, "; ") }
