package input

import (
	"errors"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Separators are the commas and semicolons of English and Chinese keyboards.
const Separators = ",;，；"

// List returns the elements of one or more lists, each element once. Commas, semicolons and spaces separate them.
func List(lists ...string) (elements []string) {
	isSeparator := func(r rune) bool { return IsSpace(r) || strings.ContainsRune(Separators, r) }
	for e := range strings.FieldsFuncSeq(strings.Join(lists, ","), isSeparator) {
		if !slices.Contains(elements, e) {
			elements = append(elements, e)
		}
	}
	return elements
}

// ErrDuration is the error of [Duration].
var ErrDuration = errors.New("it is not a duration; use 500ms, 10s, 2m or 7d, for example")

var inDays = regexp.MustCompile(`^(\d+(?:\.\d+)?)d(\d.*)?$`)

// Duration parses a duration like time.ParseDuration, and also accepts days, as in 7d or 1d12h.
func Duration(text string) (time.Duration, error) {
	text = strings.Join(strings.FieldsFunc(text, IsSpace), "")
	if found := inDays.FindStringSubmatch(text); found != nil {
		days, _ := strconv.ParseFloat(found[1], 64) // too many days become +Inf, which is no duration
		text = strconv.FormatFloat(24*days, 'f', -1, 64) + "h" + found[2]
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		return 0, ErrDuration
	}
	return d, nil
}

var size = regexp.MustCompile(`^(\d+) ?([KMG])iB$`)

// Bytes parses a size with a binary unit, such as 300MiB.
func Bytes(text string) (n int64, ok bool) {
	found := size.FindStringSubmatch(text)
	if found == nil {
		return 0, false
	}
	n, err := strconv.ParseInt(found[1], 10, 64)
	shift := 10 * (1 + strings.Index("KMG", found[2]))
	return n << shift, err == nil && n <= math.MaxInt64>>shift
}
