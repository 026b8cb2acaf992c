package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/serve"
)

const (
	helpWidth  = 100
	helpIndent = "   "
)

// The cli library can neither reflow descriptions nor wrap flags that are in groups, and has only this global hook.
func init() { cli.HelpPrinter = printHelp }

func printHelp(w io.Writer, _ string, data any) {
	command, _ := data.(*cli.Command)
	var version string
	if app, isApp := data.(*cli.App); isApp {
		version = app.Version
		command = &cli.Command{
			HelpName: app.Name, Usage: app.Usage, Description: app.Description, Subcommands: app.Commands, Flags: app.Flags,
		}
	}
	var sections []string
	add := func(heading, text string) {
		if text != "" {
			sections = append(sections, heading+":\n"+text)
		}
	}
	add("NAME", wrap(helpIndent, command.HelpName+" - "+command.Usage))
	add("USAGE", wrap(helpIndent, usageOf(command)))
	add("VERSION", wrap(helpIndent, version))
	add("DESCRIPTION", reflow(command.Description))
	add("COMMANDS", commandList(command.VisibleCommands()))
	for _, group := range append(serve.FlagSections(), "") {
		add(strings.ToUpper(strings.TrimSpace(group+" options")), flagList(command.VisibleFlags(), group))
	}
	fmt.Fprint(w, strings.Join(sections, "\n"))
}

func usageOf(command *cli.Command) string {
	if len(command.Subcommands) > 0 {
		return command.HelpName + " COMMAND [options]"
	}
	return command.HelpName + " [options] " + command.ArgsUsage
}

// wrap returns the words of a text as lines. The first line begins with prefix, and the others are indented as far.
func wrap(prefix, text string) string {
	words := strings.Fields(text)
	if len(words) == 0 {
		return ""
	}
	lines := []string{prefix + words[0]}
	for _, word := range words[1:] {
		if last := &lines[len(lines)-1]; len(*last)+1+len(word) <= helpWidth {
			*last += " " + word
		} else {
			lines = append(lines, strings.Repeat(" ", len(prefix))+word)
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

// reflow wraps the paragraphs of a description. Indented lines, such as examples, stay as they are.
func reflow(description string) (text string) {
	var paragraph string
	for line := range strings.Lines(description) {
		line = strings.TrimRight(line, "\n")
		if line != "" && line[0] != ' ' {
			paragraph += " " + line
			continue
		}
		text += wrap(helpIndent, paragraph) + strings.TrimRight(helpIndent+line, " ") + "\n"
		paragraph = ""
	}
	return text + wrap(helpIndent, paragraph)
}

func commandList(commands []*cli.Command) (text string) {
	width := 0
	for _, command := range commands {
		width = max(width, len(strings.Join(command.Names(), ", ")))
	}
	for _, command := range commands {
		text += wrap(fmt.Sprintf("%s%-*s  ", helpIndent, width, strings.Join(command.Names(), ", ")), command.Usage)
	}
	return text
}

// flagList describes the flags of one group, each on a line of its own with the description below it.
func flagList(flags []cli.Flag, group string) (text string) {
	for _, flag := range flags {
		documented, ok := flag.(interface {
			cli.DocGenerationFlag
			GetCategory() string
		})
		if !ok || documented.GetCategory() != group {
			continue
		}
		_, usage := splitUsage(documented.GetUsage())
		if def := defaultOf(documented); def != "" {
			usage += " (default: " + def + ")"
		}
		if variables := documented.GetEnvVars(); len(variables) > 0 {
			usage += " [$" + strings.Join(variables, ", $") + "]"
		}
		text += helpIndent + synopsisOf(documented) + "\n" + wrap(helpIndent+"    ", usage)
	}
	return text
}

// synopsisOf returns the names of a flag and its value, such as "--output, -o FORMAT".
func synopsisOf(flag cli.DocGenerationFlag) string {
	names := slices.Clone(flag.Names())
	for i, name := range names {
		names[i] = strings.Repeat("-", min(len(name), 2)) + name
	}
	if placeholder, _ := splitUsage(flag.GetUsage()); flag.TakesValue() {
		return strings.Join(names, ", ") + " " + placeholder
	}
	return strings.Join(names, ", ")
}

func defaultOf(flag cli.DocGenerationFlag) string {
	if !flag.TakesValue() {
		return ""
	}
	return strings.Trim(flag.GetDefaultText(), `"`)
}

// splitUsage returns the word in backquotes from a flag's description, such as FILE, which says what the value is. It
// also returns the description without the backquotes.
func splitUsage(usage string) (placeholder, text string) {
	before, rest, _ := strings.Cut(usage, "`")
	word, after, _ := strings.Cut(rest, "`")
	return cmp.Or(word, "VALUE"), before + word + after
}
