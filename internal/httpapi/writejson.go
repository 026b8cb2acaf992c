package httpapi

import (
	"bytes"
	"encoding/json"
	"io"
	"reflect"
	"slices"
	"strings"

	"namesrv/internal/util/sanitize"
)

// textPart is how many bytes of a text writeText encodes at a time.
const textPart = 32 << 10

// writeValue writes a value as JSON, but a nil slice as an empty list. It encodes a long value in small parts, because
// a complete JSON list of all topics or KV entries could need gigabytes of memory.
func writeValue(w io.Writer, value reflect.Value) error {
	switch kind := value.Kind(); {
	case kind == reflect.String:
		return writeText(w, value.String())
	case kind == reflect.Slice && value.Type().Elem().Kind() != reflect.Uint8:
		return writeElements(w, "[", value.Len(), "]", func(i int) error { return writeValue(w, value.Index(i)) })
	case kind == reflect.Map && !value.IsNil() && value.Type().Key().Kind() == reflect.String:
		keys := value.MapKeys()
		slices.SortFunc(keys, func(a, b reflect.Value) int { return strings.Compare(a.String(), b.String()) })
		return writeElements(w, "{", len(keys), "}", func(i int) error {
			_ = writeText(w, keys[i].String()) // ignore the error, because the next write returns it again
			_, _ = io.WriteString(w, ":")
			return writeValue(w, value.MapIndex(keys[i]))
		})
	}
	text, err := encode(value.Interface())
	if err == nil {
		_, err = w.Write(text)
	}
	return err
}

// writeElements writes n elements of a JSON list or object, with commas between them.
func writeElements(w io.Writer, begin string, n int, end string, element func(i int) error) error {
	_, err := io.WriteString(w, begin)
	for i := 0; i < n && err == nil; i++ {
		if i > 0 {
			_, _ = io.WriteString(w, ",") // ignore the error, because the next write returns it again
		}
		err = element(i)
	}
	if err == nil {
		_, err = io.WriteString(w, end)
	}
	return err
}

// writeText writes a text as a JSON string.
func writeText(w io.Writer, text string) error {
	_, err := io.WriteString(w, `"`)
	for len(text) > 0 && err == nil {
		part := sanitize.Prefix(text, textPart)
		text = text[len(part):]
		var encoded []byte
		if encoded, err = encode(part); err == nil {
			_, err = w.Write(encoded[1 : len(encoded)-1])
		}
	}
	if err == nil {
		_, err = io.WriteString(w, `"`)
	}
	return err
}

// encode returns a value as JSON in one line, without escapes for HTML.
func encode(value any) ([]byte, error) {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	err := e.Encode(value)
	return bytes.TrimSuffix(text.Bytes(), []byte("\n")), err
}
