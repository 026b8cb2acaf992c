package reply

import (
	"runtime"
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

// TestLongNamesAreNotCopied promises that refusing a huge name takes little memory. All connections can check names at the
// same time.
func TestLongNamesAreNotCopied(t *testing.T) {
	const size = 4 << 20
	req := &protocol.Command{ExtFields: map[string]string{"brokerName": strings.Repeat("\x7f", size)}}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	err := CheckNames(req, "brokerName")
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; err == nil || used > size {
		t.Errorf("got the error %v after allocating %d bytes", err, used)
	}
}
