package access

import (
	"cmp"
	"regexp"
	"strings"
	"unicode/utf8"

	"namesrv/internal/util/input"
)

// untilComment matches a line up to the # that begins its comment.
var untilComment = regexp.MustCompile(`^(?:(?:[^"'#]|"[^"]*"|'[^']*')*?\s)?#`)

// WithoutOddComments empties comments in encodings such as GBK, because a stored policy must be UTF-8. Such text in
// any other place is an error.
func WithoutOddComments(text string) (string, error) {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if !utf8.ValidString(line) {
			lines[i] = cmp.Or(untilComment.FindString(line), line)
		}
	}
	text = strings.Join(lines, "\n")
	return text, input.CheckUTF8(text)
}
