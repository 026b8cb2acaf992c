//go:build system || long

package chores

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"namesrv/internal/testutil/rocketmq"
	"namesrv/test/system/harness"
)

const (
	sendInterval = 10 * time.Millisecond
	permWrite    = 2
)

// load is a producer that follows the route, and the messages that brokers have acknowledged to it.
type load struct {
	nameServers []string
	stop        func() // waits for the last send
	sent        int

	mu    sync.Mutex // guards acked
	acked []message
}

type message struct{ id, body string }

// offset returns the position in the log, which is the second half of the ID.
func (m message) offset() int64 {
	offset, _ := strconv.ParseInt(m.id[len(m.id)/2:], 16, 64)
	return offset
}

func (l *load) start(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	var sending sync.WaitGroup
	sending.Go(func() {
		var pool harness.Pool
		defer pool.Close()
		for tick := time.Tick(sendInterval); ctx.Err() == nil; <-tick {
			l.send(context.WithoutCancel(ctx), &pool)
		}
	})
	l.stop = func() {
		cancel()
		sending.Wait()
	}
	t.Cleanup(l.stop)
}

// send ignores errors, because chores interrupt the service. awaitMessage notices if it does not resume.
func (l *load) send(ctx context.Context, pool *harness.Pool) {
	l.sent++
	response, err := pool.Call(ctx, l.nameServers[l.sent%len(l.nameServers)], rocketmq.RouteOf(groupName))
	var route struct {
		BrokerDatas []struct{ BrokerAddrs map[string]string }
		QueueDatas  []struct{ Perm int }
	}
	if err != nil || json.Unmarshal(response.Body, &route) != nil || len(route.BrokerDatas) == 0 {
		return
	}
	if isWritable := len(route.QueueDatas) > 0 && route.QueueDatas[0].Perm&permWrite != 0; !isWritable {
		return
	}
	master, body := route.BrokerDatas[0].BrokerAddrs["0"], fmt.Sprintf("<message %d>", l.sent)
	response, err = pool.Call(ctx, master, rocketmq.SendMessage(groupName, body))
	if rocketmq.ErrorOf(response, err) == nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.acked = append(l.acked, message{response.Fields["msgId"], body})
	}
}

// messages returns the acknowledged messages in order.
func (l *load) messages() []message {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clip(l.acked)
}

// forgetBefore drops the messages in expired files.
func (l *load) forgetBefore(offset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.acked = slices.DeleteFunc(slices.Clone(l.acked), func(m message) bool { return m.offset() < offset })
}

// awaitMessages waits until a number of further messages have been acknowledged, and returns the last one.
func (l *load) awaitMessages(t *testing.T, count int) message {
	t.Helper()
	want := len(l.messages()) + count
	harness.Eventually(t, 2*time.Minute, "acknowledged messages", func() error {
		if len(l.messages()) < want {
			return errors.New("too few")
		}
		return nil
	})
	return l.messages()[want-1]
}

// lookUp returns an error unless a broker has a message.
func lookUp(ctx context.Context, pool *harness.Pool, b *broker, m message) error {
	response, err := pool.Call(ctx, b.Addr, rocketmq.ViewMessage(groupName, m.id))
	if err = rocketmq.ErrorOf(response, err); err == nil {
		err = harness.Contains(response.Body, m.body)
	}
	if err != nil {
		return fmt.Errorf("%s lacks %s: %.200w", b.Addr, m.body, err)
	}
	return nil
}
