package harness

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"namesrv/internal/testutil/markdown"
)

// PageBlock is a code block of a documentation page.
type PageBlock = markdown.Block

// PageText returns the text of a page in docs. A name such as "deploy.md##Two sites" selects some sections of the second level; the
// empty heading stands for the text before the first one. The test must be in a folder directly below test/system.
func PageText(t *testing.T, page string) string {
	t.Helper()
	names := strings.Split(page, "#")
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", names[0]))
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
	blocks = markdown.Blocks(PageText(t, page))
	blocks = slices.DeleteFunc(blocks, func(b PageBlock) bool { return b.Language != language })
	if len(blocks) == 0 {
		t.Fatalf("docs/%s has no code block in %s", page, language)
	}
	return blocks
}
