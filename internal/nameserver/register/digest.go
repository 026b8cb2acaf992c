package register

import (
	"bytes"
	"hash/maphash"
	"maps"
	"slices"
	"unsafe"

	"namesrv/remoting/protocol"
)

// versionsEnd is how many bytes of a body are searched for its versions. Brokers write only their filter servers before
// them. Searching a whole table takes much longer than hashing it.
const versionsEnd = MaxFilters + 1024

// cutObject cuts a flat JSON object out of the beginning of a body. The opening ends with the object's brace. If the
// object is not there, the whole body is in after.
func cutObject(body []byte, opening string) (before, object, after []byte) {
	at := bytes.Index(body[:min(len(body), versionsEnd)], []byte(opening))
	if at < 0 {
		return nil, nil, body
	}
	begin := at + len(opening) - 1
	end := begin + bytes.IndexByte(body[begin:], '}') + 1
	return body[:begin], body[begin:end], body[end:]
}

// digestOf hashes everything in a registration that a name server uses.
// A repeated registration must have the same digest, so it leaves out:
//
//   - mappingDataVersion, into which a 5.x broker writes the current time;
//   - the data version, if it can be read without decoding the body. It is then returned instead;
//   - the checksum and the signature, which change with both.
func digestOf(req *protocol.Command, seed maphash.Seed) (uint64, *protocol.DataVersion) {
	var h maphash.Hash
	h.SetSeed(seed)
	maphash.WriteComparable(&h, req.Version)
	add := func(text string) {
		maphash.WriteComparable(&h, len(text))
		maphash.WriteComparable(&h, text) // WriteString is slower, because it hashes 128 bytes at a time
	}
	for _, name := range slices.Sorted(maps.Keys(req.ExtFields)) {
		if name != "bodyCrc32" && name != "Signature" {
			add(name)
			add(req.ExtFields[name])
		}
	}
	var found *protocol.DataVersion
	first, object, rest := cutObject(req.Body, `"topicConfigSerializeWrapper":{"dataVersion":{`)
	if version, err := protocol.ParseDataVersion(object); err == nil && len(object) > 0 {
		found = &version
	} else {
		first, rest = nil, req.Body
	}
	second, _, rest := cutObject(rest, `"mappingDataVersion":{`)
	for _, piece := range [][]byte{first, second, rest} {
		add(unsafe.String(unsafe.SliceData(piece), len(piece)))
	}
	return h.Sum64(), found
}
