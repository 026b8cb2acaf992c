package protocol

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"runtime"
	"testing"
)

// TestAnnouncedTextNeedsNoMemory promises that the length of a text in a compressed registration cannot bypass a small
// memory limit. A server decodes up to a thousand registrations with such a limit at the same time.
func TestAnnouncedTextNeedsNoMemory(t *testing.T) {
	var body bytes.Buffer
	w := zlib.NewWriter(&body)
	if err := errors.Join(binary.Write(w, binary.BigEndian, int32(maxText)), w.Close()); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := decodeRegisterBody(body.Bytes(), Version, true, RegisterLimits{Bytes: 32 << 10})
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated >= maxText || !errors.Is(err, ErrTooMuchMemory) {
		t.Errorf("%d bytes allocated, error %v", allocated, err)
	}
}
