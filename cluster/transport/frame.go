package transport

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"time"
)

const (
	frameHead = 21 // bytes before the payload: length 4, ID 8, kind or status 1, deadline 8

	// MaxPayload is the largest payload of a request or response, in bytes.
	MaxPayload = 5 << 20
	maxFrame   = frameHead + MaxPayload
	// maxUntrustedFrame is the largest request, in bytes, on a connection that is not known to come
	// from a member.
	maxUntrustedFrame = 64 << 10
)

// frame is one request or response.
type frame struct {
	id       uint64
	kind     byte          // Kind of a request, or Status of a response
	deadline time.Duration // time of the receiver's clock after which it ignores the request
	payload  []byte
}

func (f *frame) encode() []byte {
	out := make([]byte, 0, frameHead+len(f.payload))
	out = binary.BigEndian.AppendUint32(out, uint32(frameHead-4+len(f.payload)))
	out = binary.BigEndian.AppendUint64(out, f.id)
	out = append(out, f.kind)
	out = binary.BigEndian.AppendUint64(out, uint64(max(f.deadline, 0)))
	return append(out, f.payload...)
}

// hasFrame reports whether the buffer of r contains a complete frame.
func hasFrame(r *bufio.Reader) bool {
	b, _ := r.Peek(r.Buffered()) // Peek cannot fail for buffered bytes
	return len(b) >= frameHead && uint32(len(b)-4) >= binary.BigEndian.Uint32(b)
}

// readFrame reads one frame of at most limit bytes.
func readFrame(r io.Reader, limit int) (frame, error) {
	var head [frameHead]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return frame{}, err
	}
	announced := binary.BigEndian.Uint32(head[:])
	if announced < frameHead-4 || int64(announced) > int64(limit) {
		return frame{}, fmt.Errorf("invalid frame size: %d bytes", announced)
	}
	size := int(announced) - (frameHead - 4)
	payload := make([]byte, min(size, maxUntrustedFrame/2)) // allocate the rest only when this part has arrived, because anyone can announce a large frame
	_, err := io.ReadFull(r, payload)
	if rest := size - len(payload); err == nil && rest > 0 {
		payload = append(payload, make([]byte, rest)...)
		_, err = io.ReadFull(r, payload[size-rest:])
	}
	return frame{
		id:       binary.BigEndian.Uint64(head[4:]),
		kind:     head[12],
		deadline: time.Duration(binary.BigEndian.Uint64(head[13:]) & math.MaxInt64),
		payload:  payload,
	}, err
}
