package protocol

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
)

// maxInflated is the maximum size of a decompressed body, in bytes.
const maxInflated = 64 << 20

// inflatedPerByte limits the size of a decompressed registration to this multiple of RegisterLimits.Bytes, the memory
// limit for the decoded registration. Otherwise, a body could take long to decompress although little remains after
// decoding. In real registrations, the ratio is below 2.
const inflatedPerByte = 4

// maxText is the maximum size of one string in a compressed registration, for example of a topic with its settings.
// Real strings have some hundred bytes. Without this limit, a single string could be as long as maxInflated.
const maxText = 1 << 20

// decodeCompressed decodes the format of RocketMQ's RegisterBrokerBody.encode: a zlib stream of strings, with the
// length before each string. It decompresses and decodes the body in small steps, and stops at the first error, so that
// a malformed body costs little time.
func (b *RegisterBody) decodeCompressed(body []byte, version int32, r *budget) error {
	zip, err := zlib.NewReader(bytes.NewReader(body))
	if err != nil {
		return err
	}
	limited := &io.LimitedReader{R: zip, N: int64(min(maxInflated, inflatedPerByte*min(maxInflated, r.bytes))) + 1}
	in := textReader{src: limited, budget: r}
	b.readSections(&in, version)
	if in.err == nil { // read the unused rest, because its end contains the checksum
		_, in.err = io.Copy(io.Discard, limited)
	}
	switch {
	case limited.N <= 0:
		return ErrTooMuchMemory
	case in.err != nil:
		return in.err
	}
	return b.check()
}

func (b *RegisterBody) readSections(in *textReader, version int32) {
	s := newScanner(in.text())
	b.DataVersion = s.dataVersion()
	in.fail(s.finalError())
	for n := in.int32(); n > 0 && in.err == nil; n-- {
		b.Topics = append(b.Topics, in.topic())
	}
	b.Filters = in.filters()
	if version < V5_0_0 { // older brokers do not send static topics
		return
	}
	for n := in.int32(); n > 0 && in.err == nil; n-- {
		b.Mappings = append(b.Mappings, in.mapping())
	}
}

// textReader reads a decompressed registration, in which each string follows its length. After the first error, it
// returns only empty strings and the number 0.
type textReader struct {
	src    *io.LimitedReader
	buf    []byte  // buffer for one text, reused for the next
	budget *budget // limits the size of the decoded result
	err    error
}

func (r *textReader) fail(err error) {
	if r.err == nil {
		r.err = err
	}
}

// readBytes reads n bytes. The next call overwrites them.
func (r *textReader) readBytes(n int) []byte {
	r.buf = slices.Grow(r.buf[:0], n)[:n]
	if r.err == nil {
		_, r.err = io.ReadFull(r.src, r.buf)
	}
	if r.err != nil {
		clear(r.buf)
	}
	return r.buf
}

func (r *textReader) int32() int32 { return int32(binary.BigEndian.Uint32(r.readBytes(4))) }

func (r *textReader) text() []byte {
	n := r.int32()
	if n < 0 || n > maxText {
		r.fail(fmt.Errorf("a text of %d bytes", n))
		return nil
	}
	if int64(n) > r.src.N { // refuse the text before its buffer is allocated
		r.fail(ErrTooMuchMemory)
		return nil
	}
	return r.readBytes(int(n))
}

// topic reads a topic in the format of RocketMQ's TopicConfig.encode: "name readQueueNums writeQueueNums perm filterType
// [attributes]". Malformed attributes are not an error.
func (r *textReader) topic() TopicConfig {
	text := r.text()
	fields := bytes.SplitN(text, []byte{' '}, 6)
	if len(fields) < 5 || string(fields[4]) != "SINGLE_TAG" && string(fields[4]) != "MULTI_TAG" {
		r.fail(fmt.Errorf("topic text %.80q", text))
		return TopicConfig{}
	}
	if len(fields[0]) > MaxTopicName {
		r.fail(errLongName)
		return TopicConfig{}
	}
	t := TopicConfig{Name: strings.ToValidUTF8(string(fields[0]), "\uFFFD")}
	for i, n := range []*int32{&t.ReadQueueNums, &t.WriteQueueNums, &t.Perm} {
		v, ok := parseInt(fields[i+1])
		if !ok || v < math.MinInt32 || v > math.MaxInt32 {
			r.fail(fmt.Errorf("topic text %.80q: no number in %.20q", text, fields[i+1]))
		}
		*n = int32(v)
	}
	t.Traits.Type = TypeNone
	if len(fields) > 5 {
		attributes := newScanner(fields[5])
		t.Traits.Type = attributes.messageType()
	}
	r.fail(r.budget.take(1, topicBytes+len(t.Name)))
	return t
}

// filters reads the list of filter servers. Like the Apache name server, it treats a malformed list as empty.
func (r *textReader) filters() []string {
	s := newScanner(r.text())
	s.budget = r.budget
	list := s.strings()
	if err := s.finalError(); err != nil {
		if errors.Is(err, ErrTooMuchMemory) {
			r.fail(err)
		}
		return nil
	}
	return list
}

func (r *textReader) mapping() QueueMapping {
	s := newScanner(r.text())
	s.budget = r.budget
	q := s.mapping()
	s.take(1, mappingBytes+len(q.Topic)+len(q.BrokerName)+len(q.Scope))
	r.fail(s.finalError())
	return q
}
