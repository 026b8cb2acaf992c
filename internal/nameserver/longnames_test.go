package nameserver

import (
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

// TestReservedNames promises that no client can add a key to a response that older Java clients cannot read.
func TestReservedNames(t *testing.T) {
	t.Parallel()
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
