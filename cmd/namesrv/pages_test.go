package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/cliutil"
)

// indexPage is the file name of the page that lists all commands and exit codes. Each other page
// describes one command.
const indexPage = "README.md"

// pagesDir is the folder of the pages that go generate creates from the help texts.
const pagesDir = "../../docs/commands"

// handwritten contains the file names of those pages in docs/commands that go generate does not create.
var handwritten = []string{"json.md"}

var update = flag.Bool("update", false, "write the pages of docs/commands instead of checking them")

func TestPagesAreMadeOfTheHelpTexts(t *testing.T) {
	want := createPages(newApp(nil, nil, nil))
	if *update {
		for name, text := range want {
			if err := os.WriteFile(filepath.Join(pagesDir, name), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
	}
	entries, err := os.ReadDir(pagesDir)
	if err != nil {
		t.Fatal(err)
	}
	var have []string
	for _, entry := range entries {
		if !slices.Contains(handwritten, entry.Name()) {
			have = append(have, entry.Name())
		}
	}
	if diff := cmp.Diff(slices.Sorted(maps.Keys(want)), have); diff != "" {
		t.Errorf("pages (-want +got); run go generate ./cmd/namesrv and delete what is too many:\n%s", diff)
	}
	for name, text := range want {
		found, err := os.ReadFile(filepath.Join(pagesDir, name))
		if diff := cmp.Diff(text, string(found)); err != nil || diff != "" {
			t.Errorf("%s differs from the help texts; run go generate ./cmd/namesrv (%v)\n%s", name, err, diff)
		}
	}
}

// createPages creates the pages of docs/commands from the help texts of the program. The keys of the result are file
// names, and the values are the texts of the pages.
func createPages(app *cli.App) map[string]string {
	texts := map[string]string{indexPage: index(app)}
	for _, command := range app.Commands {
		if !command.Hidden {
			var page strings.Builder
			writeCommand(&page, command, "namesrv", 1)
			texts[command.Name+".md"] = page.String()
		}
	}
	return texts
}

func index(app *cli.App) string {
	var page strings.Builder
	description, examples := splitExamples(app.Description)
	fmt.Fprintf(&page, "# %s\n\n%s.\n\n%s\n", app.Name, capitalize(app.Usage), strings.TrimSpace(strings.TrimSuffix(description, cliutil.ExitCodeText())))
	writeExamples(&page, examples)
	page.WriteString("\n| command | purpose | subcommands |\n|---|---|---|\n")
	for _, command := range app.Commands {
		if command.Hidden {
			continue
		}
		var links []string
		for _, sub := range command.VisibleCommands() {
			links = append(links, fmt.Sprintf("[%s](%s.md#%s)", sub.Name, command.Name, anchor("namesrv "+command.Name+" "+sub.Name)))
		}
		fmt.Fprintf(&page, "| [%s](%[1]s.md) | %s | %s |\n", command.Name, cellText(command.Usage), strings.Join(links, ", "))
	}
	page.WriteString("\n## Common options\n\nCommands that query a peer have these options. Their pages list only further ones, and other defaults.\n")
	writeFlags(&page, cliutil.ClientFlags())
	page.WriteString("\n## Exit codes\n\n| code | meaning |\n|---|---|\n")
	for _, e := range cliutil.ExitCodes() {
		fmt.Fprintf(&page, "| %d | %s |\n", e.Code, e.Meaning)
	}
	page.WriteString("\n`-o json` prints one JSON value; [json.md](json.md) describes each.\n")
	return page.String()
}

// writeCommand writes the section about a command and its subcommands to a Markdown page.
func writeCommand(page *strings.Builder, command *cli.Command, parent string, level int) {
	name := parent + " " + command.Name
	description, examples := splitExamples(command.Description)
	isGroup := len(command.Subcommands) > 0
	fmt.Fprintf(page, "%s %s\n\n%s.\n", strings.Repeat("#", level), name, capitalize(command.Usage))
	if command.ArgsUsage != "" && !isGroup { // otherwise, the heading is the synopsis
		fmt.Fprintf(page, "\n```\n%s %s\n```\n", name, command.ArgsUsage)
	}
	if description != "" {
		fmt.Fprintf(page, "\n%s\n", description)
	}
	if !isGroup && !repeatsSynopsis(examples, name) { // the subcommands have their own examples
		writeExamples(page, examples)
	}
	writeOwnFlags(page, command.VisibleFlags())
	for _, sub := range command.VisibleCommands() {
		page.WriteString("\n")
		writeCommand(page, sub, name, level+1)
	}
}

// repeatsSynopsis reports whether the examples consist of just the command, with at most a plain name as its argument.
func repeatsSynopsis(examples, command string) bool {
	return regexp.MustCompile(`^` + command + `( \w[\w.-]*)?$`).MatchString(examples)
}

// writeOwnFlags describes the flags of a command, and refers to the index page for the common ones.
func writeOwnFlags(page *strings.Builder, flags []cli.Flag) {
	queriesPeer := slices.ContainsFunc(flags, func(f cli.Flag) bool { return f.Names()[0] == cliutil.FlagAdmin })
	var own []cli.Flag
	var references string
	for _, f := range flags {
		name := f.Names()[0]
		switch {
		case queriesPeer && isCommon(f):
		case queriesPeer && name == cliutil.FlagTimeout:
			references += fmt.Sprintf("\nThe default [`--timeout`](README.md#common-options) is %s.\n", defaultOf(f.(cli.DocGenerationFlag)))
		case isCommon(f):
			references += fmt.Sprintf("\nThis command accepts [`--%s`](README.md#common-options).\n", name)
		default:
			own = append(own, f)
		}
	}
	writeFlags(page, own)
	page.WriteString(references)
}

func isCommon(f cli.Flag) bool {
	return slices.ContainsFunc(cliutil.ClientFlags(), func(common cli.Flag) bool { return common.String() == f.String() })
}

func writeExamples(page *strings.Builder, examples string) {
	if examples != "" {
		fmt.Fprintf(page, "\n```sh\n%s\n```\n", examples)
	}
}

func writeFlags(page *strings.Builder, flags []cli.Flag) {
	if len(flags) == 0 {
		return
	}
	page.WriteString("\n")
	for _, f := range flags {
		documented, ok := f.(cli.DocGenerationFlag)
		if !ok {
			continue
		}
		_, usage := splitUsage(documented.GetUsage())
		fmt.Fprintf(page, "* `%s`: %s.", synopsisOf(documented), usage)
		if def := defaultOf(documented); def == "." {
			page.WriteString(" Default: the current directory.")
		} else if def != "" {
			fmt.Fprintf(page, " Default: %s.", def)
		}
		if variables := documented.GetEnvVars(); len(variables) > 0 {
			fmt.Fprintf(page, " Variable: `%s`.", strings.Join(variables, "`, `"))
		}
		page.WriteString("\n")
	}
}

// splitExamples separates the examples at the end of a command's description from the text before
// them, and removes their indentation.
func splitExamples(description string) (text, examples string) {
	lines := strings.Split(description, "\n")
	at := slices.IndexFunc(lines, func(line string) bool { return line == "Example:" || line == "Examples:" })
	if at < 0 {
		return description, ""
	}
	for i := range lines[at+1:] {
		lines[at+1+i] = strings.TrimPrefix(lines[at+1+i], "  ")
	}
	return strings.TrimSpace(strings.Join(lines[:at], "\n")), strings.Join(lines[at+1:], "\n")
}

// capitalize returns text with a capital first letter.
func capitalize(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

// cellText escapes text for a cell of a Markdown table.
func cellText(text string) string { return strings.ReplaceAll(text, "|", `\|`) }

// anchor returns the link target of a Markdown heading.
func anchor(heading string) string { return strings.ReplaceAll(strings.ToLower(heading), " ", "-") }
