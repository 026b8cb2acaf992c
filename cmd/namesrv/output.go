package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/urfave/cli/v2"

	"namesrv/internal/files"
	"namesrv/internal/visible"
)

// Values of the flag --output.
const (
	outputTable = "table"
	outputJSON  = "json"
)

func outputFlag() cli.Flag {
	return withEnvironment([]cli.Flag{
		&cli.StringFlag{Name: flagOutput, Aliases: []string{"o"}, Usage: "`FORMAT` of the output: table, or json for scripts", Value: outputTable},
	})[0]
}

func checkOutput(c *cli.Context) error {
	switch output := c.String(flagOutput); output {
	case outputTable, outputJSON, "":
		return nil
	default:
		return usagef(c, "-o %q: use table or json", output)
	}
}

// show prints a result as JSON if the user gave -o json. Otherwise it calls printTable, which prints the same result as
// text for people.
func show(c *cli.Context, value any, printTable func(w io.Writer)) error {
	if c.String(flagOutput) == outputJSON {
		encoder := json.NewEncoder(visible.JSON(c.App.Writer))
		encoder.SetEscapeHTML(false)
		encoder.SetIndent("", "  ")
		return encoder.Encode(value)
	}
	w := &checkedWriter{w: c.App.Writer}
	printTable(w)
	return w.err
}

// checkedWriter remembers the first write error, so that code that prints tables can ignore the
// errors of single writes.
type checkedWriter struct {
	w   io.Writer
	err error
}

func (c *checkedWriter) Write(p []byte) (int, error) {
	if c.err != nil {
		return 0, c.err
	}
	n, err := c.w.Write(p)
	c.err = err
	return n, err
}

// printColumns prints a table with aligned columns. The heading may be nil.
func printColumns(w io.Writer, heading []string, rows [][]string) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if heading != nil {
		fmt.Fprintln(table, strings.Join(heading, "\t"))
	}
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, text := range row {
			cells[i] = cell(text)
		}
		fmt.Fprintln(table, strings.Join(cells, "\t"))
	}
	_ = table.Flush() // ignore the error, because checkedWriter remembers it
}

// withoutRepetition removes columns that have the same value in every row. It removes only columns with the given
// optional headings.
func withoutRepetition(heading []string, rows [][]string, optional ...string) ([]string, [][]string) {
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

// formatAge formats a time span in milliseconds for a table, with one unit. It returns "" for a negative time span,
// which means that the time is unknown.
func formatAge(millis int64) string {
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

// This function prepares text for one cell of a printed table. It escapes control characters, because anyone can
// register names that contain them and a terminal would interpret them. It also quotes text that would look like
// several cells.
func cell(text string) string {
	switch {
	case text == "":
		return "-"
	case visible.Text(text) != text, strings.Contains(text, "  "), strings.TrimSpace(text) != text, text[0] == '"':
		return strconv.Quote(text)
	}
	return text
}

// outputArgument returns the only argument of a command, which is the path of the file to write. If the command cannot
// write there, outputArgument returns an error, so that the command fails before it contacts a server.
func outputArgument(c *cli.Context) (string, error) {
	path := c.Args().First()
	if path == "-" {
		return "", usagef(c, "FILE is -, but this command does not write to standard output: give the name of a file, or ./- for a file with that name")
	}
	if isStandardOutput(path) { // if standard output is a file, replacing this file would delete the output of other commands
		return "", usagef(c, "%s is the standard output of this command, which does not write there: give the name of a file", path)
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

func isTerminal(w io.Writer) bool {
	if checked, ok := w.(*checkedWriter); ok {
		w = checked.w
	}
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// printValue prints a stored value and a newline. If the output is a terminal, it escapes control
// characters, which the terminal would interpret.
func printValue(w io.Writer, value string) {
	if isTerminal(w) {
		lines := strings.Split(value, "\n")
		for i, line := range lines {
			lines[i] = visible.Text(line)
		}
		value = strings.Join(lines, "\n")
	}
	fmt.Fprintln(w, value)
}

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

func number[T int | int32 | int64 | uint64](n T) string { return fmt.Sprint(n) }

func quantity(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

func joinLines(lines []string) string { return strings.Join(lines, "; ") }
