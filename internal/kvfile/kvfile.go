package kvfile

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"namesrv/internal/util/input"
	"namesrv/remoting/protocol"
)

// MaxBytes is the size limit for a file.
const MaxBytes = 64 << 20

// ErrEmpty means that a file contains only white space.
var ErrEmpty = errors.New("the file is empty")

// JSON writes characters above U+FFFF as two escapes. One alone would be stored as a replacement character.
var (
	wholeEscape = regexp.MustCompile(`\\\\|\\u[dD][89abAB]\w\w\\u[dD][c-fC-F]\w\w`)
	halfPair    = regexp.MustCompile(`\\u[dD][89a-fA-F]`)
)

// token matches a comment, a quoted string or an unquoted word.
var token = regexp.MustCompile(`(?s)//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[\w.-]+`)

// File is the content of a kvConfig.json.
type File struct {
	Tables map[string]map[string]string // see protocol.ParseKVConfig
	Nulls  []string                     // keys that were skipped because their value is null, as written in the file
}

// Read reads and parses a file. The error includes its path.
func Read(path string) (File, error) {
	text, err := input.ReadText(path, MaxBytes)
	if err != nil {
		return File{}, err
	}
	file, err := Parse(text)
	if err != nil {
		return File{}, fmt.Errorf("%s: %w", path, err)
	}
	return file, nil
}

// Parse is like [Read] for the text of a file.
func Parse(text string) (file File, err error) {
	if err = input.CheckUTF8(text); input.Trim(text) == "" {
		err = ErrEmpty
	}
	if err == nil {
		file.Tables, err = protocol.ParseKVConfig([]byte(text))
	}
	if err == nil && halfPair.MatchString(wholeEscape.ReplaceAllString(text, "")) {
		err = errors.New(`the file contains an unpaired UTF-16 surrogate (an escape from \ud800 to \udfff)`)
	}
	if err != nil {
		return File{}, err
	}
	file.Nulls = nullKeys(text)
	return file, nil
}

func nullKeys(text string) (keys []string) {
	if !strings.Contains(text, "null") {
		return nil
	}
	var previous string
	for _, word := range token.FindAllString(text, -1) {
		if word == "null" {
			keys = append(keys, previous)
		}
		if isComment := word[0] == '/'; !isComment {
			previous = word
		}
	}
	return keys
}
