//go:build long

package threehosts

import (
	"os/exec"
	"strings"
	"testing"

	"namesrv/internal/testutil/markdown"
	"namesrv/test/system/harness"
)

// pageNames lists the guides that the test reads as one page. Sections with the same heading count as one.
var pageNames = []string{"compose-cluster.md", "connect.md", "compose-operations.md"}

// blockID identifies a code block by its number, from 1, among a section's blocks in the same language.
type blockID struct {
	section, language string
	number            int
}

// page runs the code blocks of the page, and tracks which ones the test has used.
type page struct {
	t    *testing.T
	text func(t *testing.T, name string) string
	used map[blockID]bool
}

func currentPage(t *testing.T) page { return page{t, harness.PageText, map[blockID]bool{}} }

// pageAt reads the guides from the Git history.
func pageAt(t *testing.T, commit string) page {
	text := func(t *testing.T, name string) string {
		t.Helper()
		out, err := exec.Command("git", "show", commit+":docs/"+name).Output()
		if err != nil {
			t.Fatalf("read docs/%s of commit %s: %v", name, commit, err)
		}
		return string(out)
	}
	return page{t, text, map[blockID]bool{}}
}

// blocks returns all code blocks of the guides.
func (p page) blocks() map[blockID]harness.PageBlock {
	p.t.Helper()
	blocks, counts := map[blockID]harness.PageBlock{}, map[[2]string]int{}
	for _, name := range pageNames {
		for _, block := range markdown.Blocks(p.text(p.t, name)) {
			kind := [2]string{block.Section, block.Language}
			counts[kind]++
			blocks[blockID{block.Section, block.Language, counts[kind]}] = block
		}
	}
	return blocks
}

func (p page) block(section, language string, number int) harness.PageBlock {
	p.t.Helper()
	id := blockID{section, language, number}
	block, ok := p.blocks()[id]
	if !ok {
		p.t.Fatalf("%q has no %s block %d", section, language, number)
	}
	p.used[id] = true
	return block
}

// commands returns the text of a shell block, for steps in which the page tells the reader to substitute an address.
func (p page) commands(section string, number int) string {
	p.t.Helper()
	return p.block(section, "sh", number).Text
}

// run runs shell blocks where their fences say, and returns their output.
func (p page) run(section string, numbers ...int) string {
	p.t.Helper()
	var out strings.Builder
	for _, number := range numbers {
		block := p.block(section, "sh", number)
		targets := block.Hosts
		switch strings.Join(targets, " ") {
		case "":
			p.t.Fatalf("block %d of %q does not say where it runs", number, section)
		case "each-host":
			targets = hosts
		case "any-host":
			targets = []string{host3}
		}
		for _, host := range targets {
			out.WriteString(on(p.t, host, block.Text))
		}
	}
	return out.String()
}

// checkAllUsed fails the test if it has skipped a block, in any language.
func (p page) checkAllUsed() {
	p.t.Helper()
	for id, block := range p.blocks() {
		if !p.used[id] {
			p.t.Errorf("the test does not use this block of %q:\n%s", id.section, block.Text)
		}
	}
	p.t.Logf("used %d code blocks", len(p.used))
}
