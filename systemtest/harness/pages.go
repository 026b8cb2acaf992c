package harness

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// PageBlock is a code block of a documentation page.
type PageBlock struct {
	Hosts    []string // names of the hosts on which to run the commands
	Language string
	Text     string
	Section  string // last heading of the second level above the block
}

// fence matches a code block in Markdown, which is indented in a list. Its first line can contain the language, followed
// by the hosts on which to run the commands.
var fence = regexp.MustCompile("(?ms)^( *)```(\\w*)([^\\n]*)\\n(.*?)^ *```$")

// PageText returns the text of a page in docs. A name such as "deploy.md##Two sites" selects some sections of the second level; the
// empty heading stands for the text before the first one. The test must be in a folder directly below systemtest.
func PageText(t *testing.T, page string) string {
	t.Helper()
	names := strings.Split(page, "#")
	text, err := os.ReadFile(filepath.Join("..", "..", "docs", names[0]))
	if err != nil {
		t.Fatal(err)
	}
	if len(names) == 1 {
		return string(text)
	}
	var chosen []string
	for i, section := range strings.Split(string(text), "\n## ") {
		if heading, _, _ := strings.Cut(section, "\n"); i == 0 && slices.Contains(names, "") || slices.Contains(names, heading) {
			chosen = append(chosen, section)
		}
	}
	if len(chosen) != len(names)-1 {
		t.Fatalf("a section of docs/%s is missing", page)
	}
	return strings.Join(chosen, "\n## ")
}

// PageBlocks returns the code blocks of a page in docs that are in the given language. A block without a language
// counts as "sh" if it begins with a namesrv command.
func PageBlocks(t *testing.T, page, language string) (blocks []PageBlock) {
	t.Helper()
	blocks = slices.DeleteFunc(AllPageBlocks(t, page), func(b PageBlock) bool { return b.Language != language })
	if len(blocks) == 0 {
		t.Fatalf("docs/%s has no code block in %s", page, language)
	}
	return blocks
}

// AllPageBlocks returns the code blocks of a page in docs, in any language.
func AllPageBlocks(t *testing.T, page string) (blocks []PageBlock) {
	t.Helper()
	for section := range strings.SplitSeq(PageText(t, page), "\n## ") {
		blocks = append(blocks, sectionBlocks(section)...)
	}
	return blocks
}

// sectionBlocks returns the code blocks of a section, whose first line is its heading.
func sectionBlocks(section string) (blocks []PageBlock) {
	heading, _, _ := strings.Cut(section, "\n")
	for _, found := range fence.FindAllStringSubmatch(section, -1) {
		indent, is := found[1], found[2]
		text := strings.ReplaceAll("\n"+found[4], "\n"+indent, "\n")[1:]
		if is == "" && strings.HasPrefix(text, "namesrv ") {
			is = "sh"
		}
		blocks = append(blocks, PageBlock{Hosts: strings.Fields(found[3]), Language: is, Text: text, Section: heading})
	}
	return blocks
}
