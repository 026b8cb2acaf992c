package httpapi

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"io"
	"maps"
	"net/http"
	"slices"

	"namesrv/internal/util/jsonout"
	"namesrv/internal/util/sanitize"
)

// writeJSON sends a response with value as JSON, in parts, because a complete list of all topics or KV entries could
// need gigabytes of memory. It writes raw JSON unchanged. After an error, it aborts the response.
func writeJSON(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	out := &partWriter{w: w}
	switch value := value.(type) {
	case jsontext.Value:
		out.write(value)
	case map[string]string:
		out.object(value, out.text)
	case map[string]map[string]string:
		out.object(value, func(values map[string]string) { out.object(values, out.text) })
	default:
		out.err = json.MarshalWrite(w, value, jsonout.Options)
	}
	if out.writeByte('\n'); out.err != nil {
		abortResponse()
	}
}

// textPart is how many bytes of a string partWriter encodes at a time.
const textPart = 32 << 10

// partWriter writes maps of strings as JSON. Package json would encode a KV value at once, at up to six times its size.
type partWriter struct {
	w   io.Writer
	err error   // the first error; later writes do nothing
	one [1]byte // spares writeByte an allocation
}

func (p *partWriter) write(b []byte) {
	if p.err == nil {
		_, p.err = p.w.Write(b)
	}
}

func (p *partWriter) writeByte(c byte) {
	p.one[0] = c
	p.write(p.one[:])
}

func (p *partWriter) object[V any](entries map[string]V, writeValue func(V)) {
	p.writeByte('{')
	for i, key := range slices.Sorted(maps.Keys(entries)) {
		if i > 0 {
			p.writeByte(',')
		}
		p.text(key)
		p.writeByte(':')
		writeValue(entries[key])
	}
	p.writeByte('}')
}

func (p *partWriter) text(text string) {
	p.writeByte('"')
	for len(text) > 0 && p.err == nil {
		part := sanitize.Prefix(text, textPart)
		text = text[len(part):]
		var quoted []byte
		if quoted, p.err = json.Marshal(part, jsonout.Options); p.err == nil {
			p.write(quoted[1 : len(quoted)-1])
		}
	}
	p.writeByte('"')
}
