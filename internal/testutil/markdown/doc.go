// Package markdown finds the code blocks of a documentation page, for the tests that run or check them.
package markdown
