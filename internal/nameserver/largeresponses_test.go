package nameserver

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"namesrv/fsm"
	"namesrv/internal/nameserver/peerpb"
	"namesrv/internal/nameserver/reply"
	"namesrv/internal/nameserver/store"
	"namesrv/remoting/protocol"
)

// TestLargeResponsesAreBuiltOneByOne promises that a large response waits while another one is built. Many of them at the
// same time could use up the memory. Small answers do not wait.
func TestLargeResponsesAreBuiltOneByOne(t *testing.T) {
	r := newRig(t)
	register := func(broker, cluster string, id int, topics ...protocol.TopicConfig) {
		reg := fsm.Registration{Cluster: cluster, Broker: broker, Addr: fmt.Sprintf("%s-with-a-rather-long-host-name-%05d:10911", broker, id), ID: int64(id), HasTable: true, Topics: topics}
		if _, err := r.raft.Propose(t.Context(), fsm.RegisterBroker(&reg).Encode(fsm.Level)); err != nil {
			t.Fatal(err)
		}
	}
	topics := []protocol.TopicConfig{{Name: "T", ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6}, {Name: "U", ReadQueueNums: 8, WriteQueueNums: 8, Perm: 6}}
	register("small", "c", 0, topics[1], protocol.TopicConfig{Name: "V"})
	for id := range 3000 {
		register("large", "c", id, topics...)
	}
	tests := []struct {
		name         string
		waitsIn      string
		code         protocol.Code
		large, small fields
	}{
		{"members of a broker group", "(*Store).BuildBody", protocol.GetBrokerMemberGroup,
			fields{"clusterName": "c", "brokerName": "large"}, fields{"clusterName": "c", "brokerName": "small"}},
		{"route", "(*Handlers).awaitRoute", protocol.GetRouteInfoByTopic, fields{"topic": "T"}, fields{"topic": "V"}},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			release := hold(r.service.AwaitLargeResponse) // simulates another large response that is being built
			responded := make(chan *protocol.Command, 1)
			waiting := r.dial()
			go func() {
				res, _ := waiting.InvokeSync(context.Background(), r.addr, &protocol.Command{Code: tc.code, ExtFields: tc.large, Version: protocol.Version})
				responded <- res // the response is nil after an error
			}()
			awaitCall(t, tc.waitsIn)
			waiting.want(protocol.Success, tc.code, tc.small) // over the same connection, whose reader must not wait
			if len(responded) > 0 {
				t.Error("the large answer did not wait")
			}
			release()
			if res := <-responded; res == nil || res.Code != protocol.Success || len(res.Body) < store.LargeResponse {
				t.Errorf("the large answer: %v", res)
			}
		})
	}
}

// TestLargeValuesAreWrittenOneByOne promises that a large KV value waits while another large value is written, because
// each needs several times its size in memory. Small values do not wait.
func TestLargeValuesAreWrittenOneByOne(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	release := hold(r.service.AwaitTurn) // simulates another large value that is being written
	large := strings.Repeat("v", largeValue+1)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if err := r.service.PutKV(ctx, "N", "large", large); !errors.Is(err, reply.ErrBusy) {
		t.Errorf("a large value during another one: %v, want %v", err, reply.ErrBusy)
	}
	for i, err := range []error{r.service.PutKV(ctx, "N", large, "v"), r.service.PutKV(ctx, large, "k", "v"), r.service.DeleteKV(ctx, "N", large)} {
		if !errors.Is(err, reply.ErrBusy) {
			t.Errorf("change %d with a large key or namespace: %v, want %v", i, err, reply.ErrBusy)
		}
	}
	if err := r.service.PutKV(t.Context(), "N", "small", "v"); err != nil {
		t.Errorf("a small value: %v", err)
	}
	release()
	if err := r.service.PutKV(t.Context(), "N", "large", large); err != nil {
		t.Errorf("a large value after the other one: %v", err)
	}
}

// TestManyControllerGroups promises that this peer answers only one request for the state of many controller groups at a
// time. Each such request can take tens of megabytes of memory.
func TestManyControllerGroups(t *testing.T) {
	t.Parallel()
	r := newControllerRig(t, 2)
	queried, leave := make(chan struct{}, 2), make(chan struct{})
	r.raft.replicas = func(q *peerpb.GroupQuery) *peerpb.GroupResponse {
		queried <- struct{}{}
		<-leave
		return r.sessions.heartbeats.Respond(q)
	}
	query := func(ctx context.Context) protocol.Code {
		return r.service.Controller.All()[protocol.GetSyncStateData](ctx, nil, &protocol.Command{Body: []byte(`["g"]`)}).Code
	}
	first := make(chan protocol.Code, 1)
	go func() { first <- query(t.Context()) }()
	<-queried
	late, cancel := context.WithCancel(t.Context())
	cancel()
	second := make(chan protocol.Code, 1)
	go func() { second <- query(late) }()
	select {
	case code := <-second:
		if code != protocol.SystemError {
			t.Errorf("the second request was answered with %d", code)
		}
	case <-queried:
		t.Error("two requests run at the same time")
	}
	close(leave)
	if code := <-first; code != protocol.Success {
		t.Errorf("the first request was answered with %d", code)
	}
}
