package protocol

import (
	"slices"
	"strconv"
)

// appendJSONHeader appends a header as RocketMQ's RemotingSerializable does: without white space, sorted by name, and
// without null values.
func appendJSONHeader(dst []byte, c *Command) []byte {
	dst = append(dst, `{"code":`...)
	dst = strconv.AppendInt(dst, int64(c.Code), 10)
	if c.ExtFields != nil {
		dst = append(dst, `,"extFields":{`...)
		var keys [16]string
		for i, key := range sortedKeys(keys[:0], c.ExtFields) {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = appendString(appendKey(dst, key, Legacy), c.ExtFields[key], Legacy)
		}
		dst = append(dst, '}')
	}
	dst = append(dst, `,"flag":`...)
	dst = strconv.AppendInt(dst, int64(c.Flag), 10)
	dst = append(dst, `,"language":"`...)
	dst = append(dst, c.Language.String()...)
	dst = append(dst, `","opaque":`...)
	dst = strconv.AppendInt(dst, int64(c.Opaque), 10)
	if c.Remark != "" {
		dst = append(dst, `,"remark":`...)
		dst = appendString(dst, c.Remark, Legacy)
	}
	dst = append(dst, `,"serializeTypeCurrentRPC":"JSON","version":`...)
	dst = strconv.AppendInt(dst, int64(c.Version), 10)
	return append(dst, '}')
}

// sortedKeys appends the keys of the map to the slice, and sorts them. Otherwise, equal commands could have different
// encodings.
func sortedKeys(keys []string, fields map[string]string) []string {
	for key := range fields {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}

// decodeJSONHeader decodes every JSON header that the Apache name server accepts. The order of the members does not
// matter, members can be missing or unknown, and numbers can be strings. If the given map is not nil, the ExtFields are
// stored in it, which avoids an allocation.
func decodeJSONHeader(header []byte, c *Command, reuse map[string]string) error {
	s := newScanner(header)
	for m := s.object(); m.next(); {
		switch string(m.key) {
		case "code":
			c.Code = Code(s.int32(0))
		case "extFields":
			c.ExtFields = s.fields(reuse, maxFields)
			reuse = nil // if extFields appears again with fewer fields, they must not get the larger map
		case "flag":
			c.Flag = s.int32(0)
		case "language":
			c.Language = s.language()
		case "opaque":
			c.Opaque = s.int32(0)
		case "remark":
			c.Remark = s.string()
		case "version":
			c.Version = s.int32(0)
		default:
			s.skip()
		}
	}
	return s.finalError()
}

// fields reads a JSON object as a map of strings, and fails if there are more than the given limit. Numbers and
// booleans become text. Null values are left out.
func (s *scanner) fields(reuse map[string]string, limit int) map[string]string {
	if s.null() {
		return nil
	}
	fields := reuse
	if fields == nil {
		fields = map[string]string{}
	}
	clear(fields)
	for m := s.object(); m.next(); {
		if s.null() {
			continue
		}
		key := s.str(m.key)
		fields[key] = s.str(s.scalar())
		if len(fields) > limit {
			s.fail("too many fields")
		}
	}
	return fields
}
