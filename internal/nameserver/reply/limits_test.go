package reply

import (
	"strings"
	"testing"

	"namesrv/remoting/protocol"
)

func TestRemarksNameTheLimitAndTheWayAround(t *testing.T) {
	_, err := protocol.DecodeQueueDatas([]byte(`{"queueDatas":[` + strings.Repeat("{},", 256) + `{}]}`))
	list := WithList(make([]byte, protocol.MaxFrame+1), "namesrv topic list")
	for want, remark := range map[string]string{
		"(limit 256 brokers and 32 KiB): register the brokers in several": FailureOf(err).Remark,
		"(limit 16 MiB); use this command instead: namesrv topic list":    list.Remark,
	} {
		if !strings.Contains(remark, want) {
			t.Errorf("no %q in %q", want, remark)
		}
	}
}
