package nameserver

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
	err := checkNames(req, "brokerName")
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; err == nil || used > size {
		t.Errorf("got the error %v after allocating %d bytes", err, used)
	}
}

// TestReservedNames promises that no client can add a key to an answer that older Java clients cannot read.
func TestReservedNames(t *testing.T) {
	c := newRig(t).dial()
	for _, name := range []string{"@type", "$ref"} {
		for _, field := range []string{"clusterName", "brokerName", "brokerAddr"} {
			req := master("t1", "t2").request()
			req.ExtFields[field] = name
			if res := c.send(req); !strings.Contains(res.Remark, "reserved") {
				t.Errorf("%s %s: code %d %q", field, name, res.Code, res.Remark)
			}
		}
		c.want(protocol.SystemError, protocol.PutKVConfig, fields{"namespace": "ns", "key": name, "value": "v"})
	}
}
