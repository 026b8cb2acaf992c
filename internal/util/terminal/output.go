package terminal

import (
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"text/tabwriter"

	"golang.org/x/term"

	"namesrv/internal/util/sanitize"
)

// CheckedWriter remembers the first write error, so that code that prints tables can ignore the
// errors of single writes.
type CheckedWriter struct {
	W   io.Writer
	Err error
}

func (c *CheckedWriter) Write(p []byte) (int, error) {
	if c.Err != nil {
		return 0, c.Err
	}
	n, err := c.W.Write(p)
	c.Err = err
	return n, err
}

// PrintColumns prints a table with aligned columns. The heading may be nil.
func PrintColumns(w io.Writer, heading []string, rows [][]string) {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	if heading != nil {
		fmt.Fprintln(table, strings.Join(heading, "\t"))
	}
	for _, row := range rows {
		cells := make([]string, len(row))
		for i, text := range row {
			cells[i] = Cell(text)
		}
		fmt.Fprintln(table, strings.Join(cells, "\t"))
	}
	_ = table.Flush() // ignore the error, because CheckedWriter remembers it
}

// Cell prepares text for one cell of a printed table. It escapes control characters, because anyone can
// register names that contain them and a terminal would interpret them. It also quotes text that would look like
// several cells.
func Cell(text string) string {
	switch {
	case text == "":
		return "-"
	case sanitize.Text(text) != text, strings.Contains(text, "  "), strings.TrimSpace(text) != text, text[0] == '"':
		return strconv.Quote(text)
	}
	return text
}

// Quantity returns a number with the singular or the plural of a noun, such as "2 keys".
func Quantity(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// IsOutput reports whether w writes to a terminal, and if so makes the terminal interpret escape sequences.
func IsOutput(w io.Writer) bool {
	if checked, ok := w.(*CheckedWriter); ok {
		w = checked.W
	}
	if !Is(w) {
		return false
	}
	enableEscapes(w.(*os.File))
	return true
}

// Is reports whether a reader or writer is a terminal.
func Is(stream any) bool {
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
