package remoting

import (
	"slices"
	"sync"

	"namesrv/remoting/protocol"
)

const (
	// maxKeptBuffer is the size of the largest answer buffer that is reused, in bytes.
	maxKeptBuffer = 256 << 10

	// maxCopied is the largest body that is copied into a buffer, in bytes. Larger bodies are written from their
	// original memory, so that several connections can share it.
	maxCopied = 64 << 10
)

// buffer holds answers that wait to be written. Connections take buffers from a pool, so that an idle connection has
// none. The methods size, own, held and uncount accept a nil buffer.
type buffer struct {
	b       []byte
	large   []largePart
	outside int           // total size of the large parts
	fields  int           // part of the field outside that belongs to answers which are not encoded yet
	encoded int           // size of the encoded answer with a large header that is being written
	budget  *memoryBudget // memory budget that includes the large bodies; nil if there are none
}

// largePart is a part of the buffered data that is too large to copy into buffer.b. It is either the body of a response,
// or a whole answer with a large header. Such a response is encoded only when it is written, because its encoded form
// needs much memory.
type largePart struct {
	at       int // how many bytes of buffer.b must be written before this part
	body     []byte
	response *protocol.Command // nil if the part is a body
}

var buffers = sync.Pool{New: func() any { return new(buffer) }}

// append adds the frame of a response to the buffer. It returns false and adds nothing if the frame is longer than
// limit.
func (b *buffer) append(cmd *protocol.Command, limit int, budget *memoryBudget) bool {
	start := len(b.b)
	head, body := protocol.AppendHead(b.b, cmd)
	if len(head)-start+len(body) > limit {
		return false // the memory that was allocated for this answer is not kept, because it can be very large
	}
	if len(body) <= maxCopied {
		b.b = append(head, body...)
		return true
	}
	budget.countShared(body)
	b.b, b.budget = head, budget
	b.large = append(b.large, largePart{at: len(head), body: body})
	b.outside += len(body)
	return true
}

// appendLater adds a response that is encoded only when it is written. The given size must be the number of bytes in its
// remark, header fields and body. The response is passed by value, because a pointer would move every response of the caller
// to the heap.
func (b *buffer) appendLater(cmd protocol.Command, size int) {
	b.large = append(b.large, largePart{at: len(b.b), response: &cmd})
	b.outside += size
	b.fields += size
}

// trim frees unused memory of a buffer that may have to wait for a slow client. The memory budget does not include unused
// memory, and a buffer from the pool can have much more of it than a small response needs.
func (b *buffer) trim() {
	if cap(b.b) > 2*len(b.b)+uncounted {
		b.b = slices.Clone(b.b)
	}
}

// size returns the number of bytes to be sent.
func (b *buffer) size() int {
	if b == nil {
		return 0
	}
	return len(b.b) + b.outside
}

// ownMemory returns how many bytes of memory belong to this buffer alone. Large bodies are not included, because
// several buffers can share them. The unused capacity of a small buffer is not included either.
func (b *buffer) ownMemory() int {
	switch {
	case b == nil:
		return 0
	case cap(b.b) <= maxKeptBuffer:
		return len(b.b) + b.fields + b.encoded
	}
	return cap(b.b) + b.fields + b.encoded
}

// heldMemory returns how many bytes of memory cannot be freed before the buffered answers are sent. Large bodies are
// included, even if other buffers share them.
func (b *buffer) heldMemory() int { return max(b.size(), b.ownMemory()) }

// uncount subtracts the large bodies in this buffer from the memory budget. It is called when the responses have been
// sent, or when the connection is closed. Further calls have no effect.
func (b *buffer) uncount() {
	if b == nil || b.budget == nil {
		return
	}
	for _, part := range b.large {
		if part.response == nil {
			b.budget.unshare(part.body)
		}
	}
	b.budget = nil
}

// release puts the buffer back into the pool of unused buffers.
func (b *buffer) release() {
	b.uncount()
	b.large, b.outside, b.fields = nil, 0, 0
	if cap(b.b) <= maxKeptBuffer {
		b.b = b.b[:0]
		buffers.Put(b)
	}
}

// write sends the buffered answers in order. It passes encoded data to its first parameter, and each response that is not
// encoded yet to the second.
func (b *buffer) write(write func([]byte) error, encode func(*protocol.Command) error) error {
	from := 0
	for _, part := range b.large {
		if err := write(b.b[from:part.at]); err != nil {
			return err
		}
		err := error(nil)
		if part.response != nil {
			err = encode(part.response)
		} else {
			err = write(part.body)
		}
		if err != nil {
			return err
		}
		from = part.at
	}
	return write(b.b[from:])
}
