package remoting

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"namesrv/remoting/protocol"
)

func lengthPrefixed(n int) []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(n))
	for i := range n {
		b = append(b, byte(i*7))
	}
	return b
}

func TestFrameReader(t *testing.T) {
	sizes := []int{4, 5, 100, readBuffer - 4, readBuffer - 3, 9, 16*readBuffer - 4, 16*readBuffer - 3, 4, 300000, 4, 4}
	var stream []byte
	for _, n := range sizes {
		stream = append(stream, lengthPrefixed(n)...)
	}
	readers := map[string]io.Reader{
		"whole":         bytes.NewReader(stream),
		"byte by byte":  iotest.OneByteReader(bytes.NewReader(stream)),
		"halves":        iotest.HalfReader(bytes.NewReader(stream)),
		"data with EOF": iotest.DataErrReader(bytes.NewReader(stream)),
	}
	for name, src := range readers {
		t.Run(name, func(t *testing.T) {
			got, err := readAll(newFrameReader(src, protocol.MaxFrame))
			if !errors.Is(err, io.EOF) {
				t.Fatalf("ended with %v", err)
			}
			if diff := cmp.Diff(sizes, got); diff != "" {
				t.Errorf("sizes (-want +got):\n%s", diff)
			}
		})
	}
}

// readAll reads all frames until an error occurs, checks their content, and returns their sizes.
func readAll(f *frameReader) (sizes []int, err error) {
	for {
		frame, memory, err := f.next()
		if err != nil {
			return sizes, err
		}
		if frame != nil {
			if !bytes.Equal(frame, lengthPrefixed(len(frame))[4:]) {
				return sizes, errors.New("not what was sent")
			}
			sizes = append(sizes, len(frame))
			if memory != nil {
				reuseFrameMemory(memory)
			}
			continue
		}
		if n, err := f.fill(); err != nil && n == 0 {
			return sizes, err
		}
	}
}

// TestFrameReaderTrustsNoLength promises that the reader reserves memory for the bytes that have arrived, not for the
// length that a frame claims.
func TestFrameReaderTrustsNoLength(t *testing.T) {
	const limit = protocol.MaxFrame
	claim := binary.BigEndian.AppendUint32(nil, limit-4)
	for _, come := range []int{4, 100, 5000, 100000, 1 << 20} {
		stream := append(bytes.Clone(claim), make([]byte, come-4)...)
		f := newFrameReader(iotest.HalfReader(bytes.NewReader(stream)), limit)
		for {
			if frame, _, err := f.next(); frame != nil || err != nil {
				t.Fatalf("frame of %d bytes, %v", len(frame), err)
			}
			if _, err := f.fill(); err != nil {
				break
			}
			if held := cap(f.buf) + cap(f.large); held > 2*len(f.large)+2*readBuffer {
				t.Fatalf("%d bytes held for %d that have come", held, len(f.large))
			}
		}
		if held := cap(f.buf) + cap(f.large); held > 2*come+3*readBuffer {
			t.Errorf("%d bytes held for %d that have come", held, come)
		}
	}
}

func TestFrameReaderRefuses(t *testing.T) {
	for _, total := range []int32{0, 3, -1, -1 << 31, 1021, 1<<31 - 1} {
		f := newFrameReader(bytes.NewReader(binary.BigEndian.AppendUint32(nil, uint32(total))), 1024)
		if _, err := f.fill(); err != nil {
			t.Fatal(err)
		}
		if _, _, err := f.next(); !errors.Is(err, protocol.ErrFrame) {
			t.Errorf("length %d: %v", total, err)
		}
	}
}

// TestIdleReaderHasNoBuffer promises that a reader can give up its buffer between frames, but not within one.
func TestIdleReaderHasNoBuffer(t *testing.T) {
	frame := protocol.AppendFrame(nil, &protocol.Command{Body: make([]byte, 3*restBuffer)})
	f := newFrameReader(bytes.NewReader(frame), protocol.MaxFrame)
	var got []byte
	for got == nil {
		_, err := f.fill()
		if err == nil {
			got, _, err = f.next()
		}
		if err != nil || got == nil && f.rest() {
			t.Fatalf("the reader has failed, or rests within a frame: %v", err)
		}
	}
	if !bytes.Equal(got, frame[4:]) || !f.rest() || len(f.buf) != restBuffer {
		t.Errorf("a frame of %d bytes, and then a buffer of %d", len(got), len(f.buf))
	}
}

// TestLargeFrameIsCountedBeforeItGetsMemory promises that four bytes from each of many connections cannot make the server
// allocate more than its budget.
func TestLargeFrameIsCountedBeforeItGetsMemory(t *testing.T) {
	f := newFrameReader(bytes.NewReader([]byte{0, 16, 0, 0}), protocol.MaxFrame)
	f.whole = true
	if _, err := f.fill(); err != nil {
		t.Fatal(err)
	}
	if _, _, err := f.next(); err != nil || cap(f.large) > readBuffer || f.needs() != 2<<20 {
		t.Errorf("the frame has %d bytes and asks for %d: %v", cap(f.large), f.needs(), err)
	}
}
