package protocol

import (
	"encoding/binary"
	"fmt"
)

const (
	// MaxFrame is the default limit for the size of a frame in bytes, with its length field. It is the default of
	// RocketMQ's com.rocketmq.remoting.frameMaxLength, which its clients apply to answers.
	MaxFrame = 16 << 20

	// maxHeader is the largest header length that fits into its 24-bit field.
	maxHeader = 1<<24 - 1

	// MaxRequestHeader is the largest header of a request that a server accepts, in bytes. The largest header field is
	// the value of a KV setting, which can have up to 4 MiB. Registrations and other large data are in the body.
	MaxRequestHeader = 5 << 20

	// maxFields is the maximum number of ExtFields in a header. RocketMQ uses about 20. Without a limit, a small header
	// could need much memory, because a map needs much more than the text from which it is decoded.
	maxFields = 64
)

// AppendFrame appends the whole frame of c, with its length field. It allocates memory only if dst must grow, or if c
// has more than 16 ExtFields. If the header is too long for the protocol, it appends a response with the code
// SystemError instead.
func AppendFrame(dst []byte, c *Command) []byte {
	dst, body := AppendHead(dst, c)
	return append(dst, body...)
}

// AppendHead appends the frame of c without its body, and returns the body, which the caller must send next. This
// avoids copying a large body. AppendFrame describes what happens if the header is too long.
func AppendHead(dst []byte, c *Command) (head, body []byte) {
	start := len(dst)
	head = append(dst, 0, 0, 0, 0, byte(c.Serialize), 0, 0, 0)
	if c.Serialize == RocketMQ {
		head = appendBinaryHeader(head, c)
	} else {
		head = appendJSONHeader(head, c)
	}
	header := len(head) - start - 8
	if header > maxHeader {
		return AppendHead(dst, &Command{ // the memory of the long header is not kept, because the short answer needs much less
			Code: SystemError, Language: c.Language, Version: c.Version, Opaque: c.Opaque, Flag: c.Flag,
			Remark: "the header of the answer is too long", Serialize: c.Serialize,
		})
	}
	binary.BigEndian.PutUint32(head[start:], uint32(len(head)-start-4+len(c.Body)))
	head[start+5], head[start+6], head[start+7] = byte(header>>16), byte(header>>8), byte(header)
	return head, c.Body
}

// HeaderSize returns the header length that a frame states, without checking it. The argument is the frame without its
// length field, and must have at least four bytes.
func HeaderSize(frame []byte) int {
	return int(frame[1])<<16 | int(frame[2])<<8 | int(frame[3])
}

// Decode decodes a frame without its length field into c, and reuses the map c.ExtFields. The body c.Body shares the
// memory of frame. All strings are copies, so they stay valid after the next Decode. Every error is ErrFrame. The
// connection must then be closed, and c may only be used for the next Decode.
func (c *Command) Decode(frame []byte) error {
	if len(frame) < 4 {
		return fmt.Errorf("%w: %d bytes is too short to hold the header length", ErrFrame, len(frame))
	}
	n := HeaderSize(frame)
	if n > len(frame)-4 {
		return fmt.Errorf("%w: header of %d bytes in a frame of %d", ErrFrame, n, len(frame))
	}
	header, body := frame[4:4+n], frame[4+n:]
	fields := c.ExtFields
	*c = Command{Serialize: SerializeType(frame[0])}
	var err error
	switch c.Serialize {
	case JSON:
		if !decodePlainHeader(header, c, fields) {
			*c = Command{Serialize: JSON}
			err = decodeJSONHeader(header, c, fields)
		}
	case RocketMQ:
		err = decodeBinaryHeader(header, c, fields)
	default:
		err = fmt.Errorf("serialize type %d", c.Serialize)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrFrame, err)
	}
	if len(body) > 0 {
		c.Body = body
	}
	c.Version = min(c.Version, MaxVersion)
	return nil
}
