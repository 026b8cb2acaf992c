package scaling

import (
	"fmt"
	"strings"
	"testing"

	"namesrv/internal/provision"
	"namesrv/remoting/protocol"
)

func TestIncompatibleSettings(t *testing.T) {
	const v4, v5 = "messageDelayLevel=1s 5s\n", "messageDelayLevel=1s 5s\ntimerWheelEnable=true\n"
	for _, tc := range []struct{ template, added, refusal string }{
		{v5, v5, ""},
		{v4, v5, ""},
		{v5, v4, "RocketMQ 4"},
		{v5, "timerWheelEnable=false\n" + v4, "timerWheelEnable"},
		{"timerWheelEnable=false\n" + v4, v5, ""},
		{v4, "messageDelayLevel=1s  5s \n", ""},
		{v4, "messageDelayLevel=1s\n", "messageDelayLevel"},
		{v5, v5 + "authenticationEnabled=true\n", "authenticationEnabled"},
		{v4 + "aclEnable=true\n", v4, "aclEnable"},
	} {
		err := checkCompatible(t.Context(), brokerWith(tc.template), brokerWith(tc.added))
		if (err == nil) != (tc.refusal == "") || !strings.Contains(fmt.Sprint(err), tc.refusal) {
			t.Errorf("%q, then %q: got %v, want %q", tc.template, tc.added, err, tc.refusal)
		}
	}
}

func brokerWith(settings string) *provision.Broker {
	b := &provision.Broker{Settings: []byte(settings)}
	if strings.Contains(settings, "timerWheelEnable") {
		b.Version = protocol.Version
	}
	return b
}
