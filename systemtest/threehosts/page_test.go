//go:build long

package threehosts

import (
	"regexp"
	"strings"
	"testing"

	"namesrv/systemtest/harness"
)

const pageName = "compose-cluster.md"

// blockID identifies a code block by its number, from 1, among a section's blocks in the same language.
type blockID struct {
	section, language string
	number            int
}

// page runs the code blocks of the page, and tracks which ones the test has used.
type page struct {
	t    *testing.T
	used map[blockID]bool
}

func (p page) block(section, language string, number int) harness.PageBlock {
	p.t.Helper()
	blocks := harness.PageBlocks(p.t, pageName+"#"+section, language)
	if number > len(blocks) {
		p.t.Fatalf("%q has no %s block %d", section, language, number)
	}
	p.used[blockID{section, language, number}] = true
	return blocks[number-1]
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
			out.WriteString(on(p.t, host, withPeerHost(block.Text, host)))
		}
	}
	return out.String()
}

func withPeerHost(commands, host string) string {
	return regexp.MustCompile(`(?m)^PEER_HOST=.*`).ReplaceAllString(commands, "PEER_HOST="+host)
}

// checkAllUsed fails the test if it has skipped a block, in any language.
func (p page) checkAllUsed() {
	p.t.Helper()
	fence := regexp.MustCompile("(?ms)^ *```(\\w*).*?^ *```$")
	for text := range strings.SplitSeq(harness.PageText(p.t, pageName), "\n## ") {
		section, _, _ := strings.Cut(text, "\n")
		count := map[string]int{}
		for _, block := range fence.FindAllStringSubmatch(text, -1) {
			language := block[1]
			count[language]++
			if !p.used[blockID{section, language, count[language]}] {
				p.t.Errorf("the test does not use this block of %q:\n%s", section, block[0])
			}
		}
	}
	p.t.Logf("used %d code blocks", len(p.used))
}
