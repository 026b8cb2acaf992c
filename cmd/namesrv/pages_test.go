package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/urfave/cli/v2"

	"namesrv/cmd/namesrv/internal/kit"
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
	fmt.Fprintf(&page, "# %s\n\n%s.\n\n%s\n", app.Name, capitalize(app.Usage), strings.TrimSpace(strings.TrimSuffix(description, kit.ExitCodeText())))
	writeExamples(&page, examples)
	page.WriteString("\n| command | |\n|---|---|\n")
	for _, command := range app.Commands {
		if command.Hidden {
			continue
		}
		fmt.Fprintf(&page, "| [%s](%s.md) | %s |\n", command.Name, command.Name, cellText(command.Usage))
		for _, sub := range command.VisibleCommands() {
			fmt.Fprintf(&page, "| [%s %s](%s.md#%s) | %s |\n", command.Name, sub.Name, command.Name, anchor("namesrv "+command.Name+" "+sub.Name), cellText(sub.Usage))
		}
	}
	page.WriteString("\n## Common options\n\nThe commands that ask a peer have these options. Their pages list only further ones, and other defaults.\n")
	writeFlags(&page, kit.ClientFlags())
	page.WriteString("\n## Exit codes\n\n| code | meaning |\n|---|---|\n")
	for _, e := range kit.ExitCodes() {
		fmt.Fprintf(&page, "| %d | %s |\n", e.Code, e.Meaning)
	}
	page.WriteString("\n`-o json` prints one JSON value; [json.md](json.md) describes each.\n")
	return page.String()
}

// writeCommand writes the section about a command and its subcommands to a Markdown page.
func writeCommand(page *strings.Builder, command *cli.Command, parent string, level int) {
	name := parent + " " + command.Name
	description, examples := splitExamples(command.Description)
	usage := name
	if len(command.VisibleFlags()) > 0 {
		usage += " [options]"
	}
	switch {
	case command.ArgsUsage != "":
		usage += " " + command.ArgsUsage
	case len(command.Subcommands) > 0:
		usage += " COMMAND"
	}
	fmt.Fprintf(page, "%s %s\n\n%s.\n\n```\n%s\n```\n", strings.Repeat("#", level), name, capitalize(command.Usage), usage)
	if description != "" {
		fmt.Fprintf(page, "\n%s\n", description)
	}
	writeExamples(page, examples)
	flags := command.VisibleFlags()
	if slices.ContainsFunc(flags, func(f cli.Flag) bool { return f.Names()[0] == kit.FlagAdmin }) {
		flags = slices.DeleteFunc(flags, isCommon)
	}
	writeFlags(page, flags)
	for _, sub := range command.Subcommands {
		if !sub.Hidden {
			page.WriteString("\n")
			writeCommand(page, sub, name, level+1)
		}
	}
}

func isCommon(f cli.Flag) bool {
	return slices.ContainsFunc(kit.ClientFlags(), func(common cli.Flag) bool { return common.String() == f.String() })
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
	page.WriteString("\n| option | meaning | default | variable |\n|---|---|---|---|\n")
	for _, f := range flags {
		documented, ok := f.(cli.DocGenerationFlag)
		if !ok {
			continue
		}
		_, usage := splitUsage(documented.GetUsage())
		var variables []string
		for _, variable := range documented.GetEnvVars() {
			variables = append(variables, "`"+variable+"`")
		}
		fmt.Fprintf(page, "| `%s` | %s | %s | %s |\n", synopsisOf(documented), cellText(usage), cellText(defaultOf(documented)), strings.Join(variables, ", "))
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
