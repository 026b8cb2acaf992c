package settings

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"namesrv/internal/util/input"
)

// convert checks and converts the value of a setting like the Apache name server (MixAll.properties2Object). If the
// second result is false, the caller must keep the old value. If the given value is invalid, the last result contains
// the reason.
func (k Key) convert(given string) (value string, ok bool, problem string) {
	switch k.Kind {
	case Bool:
		return convertBool(given)
	case Int:
		return k.convertNumber(given, 32)
	case Long:
		return k.convertNumber(given, 64)
	default:
		return strings.TrimSpace(given), true, ""
	}
}

// convertBool converts the text of a boolean setting. Like in Java, everything except "true" is
// false, even " true".
func convertBool(given string) (value string, ok bool, problem string) {
	switch strings.ToLower(given) {
	case "true":
		return "true", true, ""
	case "false":
		return "false", true, ""
	}
	return "false", true, fmt.Sprintf("%q is neither true nor false", given)
}

// convertNumber converts the text of a numeric setting. It does not trim spaces, because the Apache name server also
// refuses "5 ".
func (k Key) convertNumber(given string, bits int) (value string, ok bool, problem string) {
	number, err := strconv.ParseInt(given, 10, bits)
	if err != nil {
		return "", false, fmt.Sprintf("%q is not a whole number of %s", given, k.counted(bits))
	}
	return strconv.FormatInt(number, 10), true, ""
}

// counted says what a numeric setting counts.
func (k Key) counted(bits int) string {
	if k.isSize {
		return "bytes, or of KiB, MiB or GiB"
	}
	units := map[time.Duration]string{time.Millisecond: "milliseconds", time.Second: "seconds", 24 * time.Hour: "days"}
	return cmp.Or(units[k.unit], fmt.Sprint(bits, " bits"))
}

// check returns what is wrong with the value of a setting, such as "is empty", or "" for a good value.
func (k Key) check(value string) string {
	switch {
	case k.Name == BindAddress && value == "":
		return "is empty: give an address, or 0.0.0.0 for all interfaces"
	case k.Kind == Text && !k.Own && len(value) > maxText:
		return fmt.Sprintf("has %d bytes, more than the limit of %d", len(value), maxText)
	case k.NoEffect:
	case k.Name == MaxIdleSeconds && k.outside(value):
		return fmt.Sprintf("is %s: it must be from %d to %d, because brokers can be idle for up to 60 s between "+
			"registrations", value, k.min, k.max)
	case k.zeroIsOff && k.outside(value):
		return fmt.Sprintf("is %s: it must be from %d to %d, or 0 to turn it off", value, k.min, k.max)
	case (k.Kind == Int || k.Kind == Long) && k.outside(value):
		return fmt.Sprintf("is %s: it must be from %d to %d", value, k.min, k.max)
	}
	return ""
}

func (k Key) outside(value string) bool {
	number, err := strconv.ParseInt(value, 10, 64)
	return err != nil || (number < k.min || number > k.max) && !(k.zeroIsOff && number == 0)
}

// Typed returns a value that a person has written in the form that the Apache name server reads: without spaces, and
// without a unit, as in 2m for a number of seconds, or 300MiB.
func Typed(name, value string) string {
	k, value := byName[name], input.Trim(value)
	if d, err := input.Duration(value); err == nil && k.unit > 0 && d%k.unit == 0 {
		return strconv.FormatInt(int64(d/k.unit), 10)
	}
	if n, ok := input.Bytes(value); ok && k.isSize {
		return strconv.FormatInt(n, 10)
	}
	return value
}

// Range returns the smallest and the largest value of a numeric setting.
func (k Key) Range() (least, most int64) { return k.min, k.max }
