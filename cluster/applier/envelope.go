package applier

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
)

// envelopeVersion is the version of the format in which this binary writes log entries. This binary cannot read entries
// of a newer version.
const envelopeVersion = 1

// MaxCommand is the maximum size of a command in the log, in bytes.
const MaxCommand = 4 << 20

// errUnknownEntry is returned for a log entry that only newer binaries can apply. A peer must not skip such an entry.
// Otherwise, its replicated data would differ for ever from that of the peers that apply the entry.
var errUnknownEntry = errors.New("the entry was written by a newer version: install a newer namesrv")

// Entry is a log entry, in its encoded and its decoded form.
type Entry struct {
	Raw      []byte
	Envelope *clusterpb.Envelope
}

func NewEntry(e *clusterpb.Envelope) (Entry, error) {
	e.Version = envelopeVersion
	raw, err := proto.Marshal(e)
	if err != nil {
		return Entry{}, fmt.Errorf("encode log entry: %w", err)
	}
	if len(raw) > MaxCommand {
		return Entry{}, fmt.Errorf("%w: %d bytes (limit: %d)", ErrTooLarge, len(raw), MaxCommand)
	}
	return Entry{Raw: raw, Envelope: e}, nil
}

// NewEntryWith is [NewEntry] for an entry that changes the data of package cluster, such as the addresses of a member.
func NewEntryWith(e *clusterpb.Envelope, payload proto.Message) (Entry, error) {
	raw, err := proto.Marshal(payload)
	if err != nil {
		return Entry{}, fmt.Errorf("encode log entry: %w", err)
	}
	e.Payload = raw
	return NewEntry(e)
}

// MaxTermField is the maximum number of bytes that [Entry.Forwarded] adds: nine for the ID, and seven for the term.
const MaxTermField = 16

// Forwarded adds the term and the ID of a watch to the encoded log entry. The entry has no effect if it is logged in
// another term.
func (e Entry) Forwarded(w *OutcomeWatch) ([]byte, error) {
	field, err := proto.Marshal(&clusterpb.Envelope{Term: w.term, Id: w.id})
	if err != nil {
		return nil, fmt.Errorf("encode log entry: %w", err)
	}
	return slices.Concat(e.Raw, field), nil // append the encoded field, because protobuf merges concatenated messages when it decodes them
}

func DecodeEnvelope(raw []byte) (*clusterpb.Envelope, error) {
	e := new(clusterpb.Envelope)
	if err := proto.Unmarshal(raw, e); err != nil {
		return nil, fmt.Errorf("decode log entry: %w", err)
	}
	if e.Version == 0 || e.Version > envelopeVersion {
		return nil, fmt.Errorf("%w (entry version %d, supported version %d)", errUnknownEntry, e.Version, envelopeVersion)
	}
	return e, nil
}
