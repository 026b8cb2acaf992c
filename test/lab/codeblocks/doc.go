// Command codeblocks prints the code blocks of the Markdown page on standard input, for shell scripts. Each line of a
// block is printed as: heading, tab, number of the block below that heading, tab, text.
package main
