package web

import (
	"fmt"
	"hash/fnv"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"namesrv/admin/api"
	"namesrv/internal/util/sanitize"
)

// maxName is the size limit for a name on a page, in bytes. RocketMQ refuses topics with more than 127 characters, but
// anyone can register longer names.
const maxName = 255

// name returns the name of a broker, topic or other object as pages show it: hidden characters are visible, and a very
// long name is cut.
func name(text string) string { return cut(text, maxName) }

// cut makes hidden characters of a text visible. It shortens a long text and appends the original size.
func cut(text string, limit int) string {
	if len(text) <= limit {
		return sanitize.Text(text)
	}
	return sanitize.Text(sanitize.Prefix(text, limit)) + "… (" + size(uint64(len(text))) + ")"
}

// link is a text on a page. If Path is not "", the text is a link to this URL path.
type link struct {
	Path string // "" if the object has no page of its own
	Text string
}

// linkTo returns a link to the page of a broker, topic, client, peer or KV namespace.
func linkTo(section, object string) link {
	l := link{Text: name(object)}
	if object != "" {
		l.Path = "/" + section + "/" + pathSegment(object)
	}
	return l
}

// objectLink returns a link to the page about a broker, topic or peer. For other kinds of objects, which have no
// page, it returns only the name.
func objectLink(o api.Object) link {
	switch o.Kind {
	case "broker", "topic", "peer":
		return linkTo(o.Kind+"s", o.Name)
	}
	return link{Text: name(o.Name)}
}

// linkObjects splits a sentence about a problem into links to the affected objects, and the text between them.
func linkObjects(sentence string, about []api.Object) (pieces []link) {
	plain := ""
	for i, word := range strings.Split(sentence, " ") {
		if i > 0 {
			plain += " "
		}
		bare := strings.TrimRight(word, ",.:")
		at := slices.IndexFunc(about, func(o api.Object) bool { return o.Name == bare })
		if at < 0 || objectLink(about[at]).Path == "" {
			plain += word
			continue
		}
		pieces = append(pieces, link{Text: text(plain)}, objectLink(about[at]))
		plain = word[len(bare):]
	}
	return append(pieces, link{Text: text(plain)})
}

// number returns a whole number with a narrow space between thousands.
func number(n any) string {
	digits := fmt.Sprint(n)
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "\u202f" + digits[at:]
	}
	return digits
}

// countOf returns a whole number with a noun, such as "3 brokers".
func countOf(n any, noun string) string {
	stem, endsWithY := strings.CutSuffix(noun, "y")
	switch {
	case fmt.Sprint(n) == "1":
	case endsWithY && strings.TrimRight(stem, "aeiou") == stem: // "entries", but "keys"
		noun = stem + "ies"
	case strings.HasSuffix(noun, "s"):
		noun += "es"
	default:
		noun += "s"
	}
	return number(n) + " " + noun
}

// formatDuration returns a duration the way people say it, such as "0.4 s" or "12 days".
func formatDuration(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < 10*time.Second:
		return strconv.FormatFloat(max(d, 0).Seconds(), 'f', 1, 64) + "\u00a0s"
	case d < 2*time.Minute:
		return fmt.Sprintf("%d\u00a0s", int(d.Seconds()))
	case d < 2*time.Hour:
		return fmt.Sprintf("%d\u00a0min", int(d.Minutes()))
	case d < 2*day:
		return fmt.Sprintf("%d\u00a0h", int(d.Hours()))
	}
	return fmt.Sprintf("%d\u00a0days", int(d/day))
}

// timeAgo returns how long ago something happened, such as "12 min ago".
func timeAgo(t time.Time) string {
	if d := time.Since(t); d >= 10*time.Second {
		return formatDuration(d) + "\u00a0ago"
	}
	return "just now"
}

func percent(part, whole uint64) string {
	if whole == 0 {
		return "unknown"
	}
	return fmt.Sprintf("%.0f\u00a0%%", 100*float64(part)/float64(whole))
}

// size returns a number of bytes with a unit.
func size(bytes uint64) string {
	units := []string{"bytes", "KiB", "MiB", "GiB", "TiB"}
	unit, value := 0, float64(bytes)
	for value >= 1024 && unit < len(units)-1 {
		unit, value = unit+1, value/1024
	}
	if unit > 0 && value < 10 {
		return fmt.Sprintf("%.1f\u00a0%s", value, units[unit])
	}
	return fmt.Sprintf("%.0f\u00a0%s", math.Floor(value), units[unit])
}

// text prepares a sentence for a page. Hidden characters in names become visible, and a very long sentence is cut.
func text(s string) string { return cut(s, 4*maxName) }

// hash returns a short hash of a name or value. The templates use it in the attributes id and data-version, by which an
// open page finds the rows that have changed.
func hash(s string) string {
	h := fnv.New64a()
	_, _ = h.Write([]byte(s))
	return strconv.FormatUint(h.Sum64(), 36)
}

// roleOf returns the role of a broker with the given broker ID, such as "master" or "slave 1".
func roleOf(id int64) string {
	if id == 0 {
		return "master"
	}
	return fmt.Sprintf("slave %d", id)
}
