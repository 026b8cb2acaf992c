package main

import (
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strings"

	"namesrv/internal/testutil/markdown"
)

func main() {
	language := flag.String("language", "", "print and count only the blocks in this language")
	flag.Parse()
	page, err := io.ReadAll(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	counts := map[string]int{}
	for _, block := range markdown.Blocks(string(page)) {
		if *language != "" && block.Language != *language {
			continue
		}
		counts[block.Section]++
		for line := range strings.Lines(block.Text) {
			fmt.Printf("%s\t%d\t%s", block.Section, counts[block.Section], line)
		}
	}
}
