package jsonout

import (
	jsonv1 "encoding/json"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"io"
)

// Options make a nil slice an empty list, and leave HTML characters unescaped. The rest is as in version 1 of package
// json: omitempty omits zeros, the keys of maps are sorted, and invalid UTF-8 is replaced.
var Options = json.JoinOptions(
	jsonv1.DefaultOptionsV1(), json.FormatNilSliceAsNull(false), jsontext.EscapeForHTML(false))

// Write writes a value and a line break. It sends a long list in parts, which end between two tokens.
func Write(w io.Writer, value any, more ...json.Options) error {
	if err := json.MarshalWrite(w, value, Options, json.JoinOptions(more...)); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}
