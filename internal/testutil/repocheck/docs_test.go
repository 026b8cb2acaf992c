package repocheck

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"namesrv/internal/testutil/markdown"
)

var (
	codeSpan    = regexp.MustCompile("`[^`\n]*`")
	linkTarget  = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	headingLine = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor = regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	namedPage   = regexp.MustCompile(`\bdocs/[a-z/-]+\.md(#[a-z0-9-]+)?`)
	figure      = regexp.MustCompile(`\| ([\d.,]+ (?:s|ms|MiB)) `)
)

func textOf(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// found returns what the first group of a pattern matches in a text.
func found(pattern *regexp.Regexp, text string) (all []string) {
	for _, match := range pattern.FindAllStringSubmatch(text, -1) {
		all = append(all, match[1])
	}
	return all
}

// codeOf returns the code blocks of a page, each after a line with its language and hosts.
func codeOf(page string) (code []string) {
	for _, block := range markdown.Blocks(page) {
		code = append(code, block.Language+" "+strings.Join(block.Hosts, " ")+"\n"+block.Text)
	}
	return code
}

func linksOf(page string) []string {
	return found(linkTarget, codeSpan.ReplaceAllString(markdown.Prose(page), "code"))
}

// leadsSomewhere reports whether a file exists, and has the heading that follows a # in the target.
func leadsSomewhere(t *testing.T, target string) bool {
	file, anchor, _ := strings.Cut(target, "#")
	if _, err := os.Stat(file); err != nil || anchor == "" {
		return err == nil
	}
	return slices.ContainsFunc(found(headingLine, markdown.Prose(textOf(t, file))), func(heading string) bool {
		return strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading), ""), " ", "-") == anchor
	})
}

// TestNoLinkIsDead checks the links between pages, and the pages that messages, comments and examples name.
func TestNoLinkIsDead(t *testing.T) {
	err := fs.WalkDir(os.DirFS("."), ".", func(file string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && file != "." && (entry.Name()[0] == '.' || entry.Name() == "testdata" || file == "dist" || file == "bin"):
			return fs.SkipDir
		case !entry.Type().IsRegular() || file == "namesrv":
			return nil
		}
		text := textOf(t, file)
		targets := namedPage.FindAllString(text, -1)
		if path.Ext(file) == ".md" {
			for _, link := range linksOf(text) {
				if link[0] == '#' {
					link = path.Base(file) + link
				}
				if !strings.Contains(link, "://") {
					targets = append(targets, path.Join(path.Dir(file), link))
				}
			}
		}
		for _, target := range targets {
			if !leadsSomewhere(t, target) {
				t.Errorf("%s: %s does not exist", file, target)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestReadmeLinksEveryPage(t *testing.T) {
	pages, err := fs.Glob(os.DirFS("."), "docs/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatal(pages, err)
	}
	links := linksOf(textOf(t, "README.md"))
	for _, page := range pages {
		if !slices.Contains(links, page) {
			t.Errorf("README.md has no link to %s", page)
		}
	}
}

func TestReadmeRepeatsTheMeasuredFigures(t *testing.T) {
	figures, measured := found(figure, textOf(t, "README.md")), found(figure, textOf(t, "docs/performance.md"))
	if len(figures) == 0 || slices.ContainsFunc(figures, func(f string) bool { return !slices.Contains(measured, f) }) {
		t.Errorf("README.md has %q, and docs/performance.md has %q", figures, measured)
	}
}

func TestTranslationsHaveTheSameCommands(t *testing.T) {
	contentOf := func(file string) map[string][]string {
		text := textOf(t, file)
		var links []string
		for _, link := range linksOf(text) { // a translation leads to other translations, whose headings differ
			if target, _, _ := strings.Cut(link, "#"); target != "" {
				links = append(links, strings.NewReplacer("zh-CN/", "", ".zh-CN", "").Replace(path.Join(path.Dir(file), target)))
			}
		}
		slices.Sort(links)
		return map[string][]string{"commands": codeOf(text), "figures": found(figure, text), "links": slices.Compact(links)}
	}
	originals := map[string]string{"README.zh-CN.md": "README.md"}
	translations, _ := fs.Glob(os.DirFS("."), "docs/zh-CN/*.md") // the pattern is valid
	for _, page := range translations {
		originals[page] = "docs/" + path.Base(page)
	}
	for translation, original := range originals {
		if diff := cmp.Diff(contentOf(original), contentOf(translation)); diff != "" {
			t.Errorf("%s (-English +Chinese):\n%s", translation, diff)
		}
	}
}

var (
	destructive = regexp.MustCompile(`(?m)^.*\b(rm|mv|cp|chown|find) .*$`)
	unguarded   = regexp.MustCompile(`\$[A-Z_]+|\$\{[A-Z_]+\}`)
)

// TestPastedCommandsNeedTheirVariables promises that no command of a page deletes or overwrites / in a shell that lacks
// a variable. Write ${NAME:?} instead of $NAME.
func TestPastedCommandsNeedTheirVariables(t *testing.T) {
	pages, _ := fs.Glob(os.DirFS("."), "docs/*.md") // the pattern is valid
	further, _ := fs.Glob(os.DirFS("."), "docs/reference/*.md")
	for _, page := range append(pages, further...) {
		for _, line := range destructive.FindAllString(strings.Join(codeOf(textOf(t, page)), "\n"), -1) {
			if unguarded.MatchString(line) {
				t.Errorf("%s: %s", page, line)
			}
		}
	}
}
