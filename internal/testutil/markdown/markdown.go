package markdown

import (
	"regexp"
	"strings"
)

// Block is a fenced code block.
type Block struct {
	Language string   // "sh" also for a block that has no language and begins with a namesrv command
	Hosts    []string // names of the hosts on which to run the commands
	Text     string   // without the fences and their indentation
	Section  string   // last heading above the block, of any level
}

var (
	// fence matches a code block, which is indented in a list. Its first line can contain the language, followed by
	// the hosts.
	fence   = regexp.MustCompile("(?ms)^( *)```(\\w*)([^\\n]*)\\n(.*?)^ *```$")
	heading = regexp.MustCompile(`(?m)^#+ +(.*)$`)
)

// Blocks returns the code blocks of a page, in order.
func Blocks(page string) (blocks []Block) {
	prose, section := fence.Split(page, -1), ""
	for i, found := range fence.FindAllStringSubmatch(page, -1) {
		if above := heading.FindAllStringSubmatch(prose[i], -1); len(above) > 0 {
			section = above[len(above)-1][1]
		}
		indent, language := found[1], found[2]
		text := strings.ReplaceAll("\n"+found[4], "\n"+indent, "\n")[1:]
		if language == "" && strings.HasPrefix(text, "namesrv ") {
			language = "sh"
		}
		blocks = append(blocks, Block{Language: language, Hosts: strings.Fields(found[3]), Text: text, Section: section})
	}
	return blocks
}

// Prose returns a page without its code blocks.
func Prose(page string) string { return fence.ReplaceAllString(page, "") }
