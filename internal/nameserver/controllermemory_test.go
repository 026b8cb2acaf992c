package nameserver

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

// TestControllerKeepsNoHeaders promises that the controller does not keep the header of a request in memory. All fields
// of a header share their memory, so it must not store the broker name from the request.
func TestControllerKeepsNoHeaders(t *testing.T) {
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	c := newControllerRig(t, 2).dial()
	c.want(protocol.SystemError, protocol.GetNextBrokerID, fields{strings.Repeat("k", 2000): "v"})
	header := fields{"clusterName": "c", "brokerId": "1", "brokerAddr": "host:1", "appliedBrokerId": "1", "registerCheckCode": "host:1;1"}
	for i := range 50 {
		header[fmt.Sprint(i)] = strings.Repeat("v", 1000)
	}
	before := heap()
	for i := range 200 {
		header["brokerName"] = fmt.Sprint("group", i)
		c.want(protocol.Success, protocol.ApplyBrokerID, header)
		c.want(protocol.Success, protocol.BrokerHeartbeat, header)
		c.want(protocol.Success, protocol.ElectMaster, header)
	}
	if used := heap() - before; used > 5<<20 {
		t.Errorf("200 groups take %d bytes", used)
	}
}
