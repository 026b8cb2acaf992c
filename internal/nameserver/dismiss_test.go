package nameserver

import (
	"errors"
	"testing"

	"namesrv/remoting/protocol"
)

func TestForgetLostTopics(t *testing.T) {
	t.Parallel()
	r, b := newRig(t), master("t1", "t2", "t3")
	r.dial().register(b)
	r.dial().want(protocol.Success, protocol.UnregisterBroker, b.unregister())
	if n, err := r.service.ForgetLostTopics(t.Context(), "unknown"); n != 0 || !errors.Is(err, ErrAbsent) {
		t.Errorf("of an unknown broker: %d forgotten, %v", n, err)
	}
	r.dial().register(master("t3", "TBW102"))
	if n, err := r.service.ForgetLostTopics(t.Context(), b.name); n != 2 || err != nil || len(r.tables.State().Lost(b.name)) > 0 {
		t.Errorf("%d forgotten, %v", n, err)
	}
	r.dial().want(protocol.Success, protocol.UnregisterBroker, b.unregister())
	if n, err := r.service.ForgetLostTopics(t.Context(), b.name); n != 1 || err != nil {
		t.Errorf("without the broker: %d forgotten, %v", n, err)
	}
}
