package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// Default time limits of the Java client (mqClientApiTimeout) and of a broker (registerBrokerTimeoutMills).
const (
	queryTimeout    = 3 * time.Second
	registerTimeout = 24 * time.Second
)

// Second byte of the addresses in 127.0.0.0/8 from which the members of a fleet connect.
const (
	brokerNet = 1 + iota
	clientNet
	probeNet
)

func hostOf(network byte, i int) net.IP { return net.IPv4(127, network, byte(i/250), byte(i%250+1)) }

// link is the connection of a simulated broker or client to one server. Like the Java client, it connects when it has
// a request to send, and disconnects after a timeout. It has no goroutine of its own and does not decode answers,
// because the load generator shares the processors with the server. Only one goroutine may use a link.
type link struct {
	from    net.IP
	to      string
	tls     *tls.Config // nil for plain text
	timeout time.Duration

	closed int // how often the server has closed the connection

	nc      net.Conn // nil while there is no connection
	unwatch func() bool
	opaque  int
	buf     []byte
}

// connect opens the connection. It closes when ctx ends.
func (l *link) connect(ctx context.Context, deadline time.Time) error {
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: l.from}, Deadline: deadline, KeepAlive: -1}
	nc, err := d.DialContext(ctx, "tcp", l.to)
	if err != nil {
		return err
	}
	l.nc, l.unwatch = nc, context.AfterFunc(ctx, func() { nc.Close() })
	if l.tls != nil {
		l.nc = tls.Client(nc, l.tls)
	}
	return nil
}

func (l *link) disconnect() {
	if l.nc != nil {
		l.unwatch()
		l.nc.Close()
		l.nc = nil
	}
}

// call sends a request with the header that Java writes, and returns the body of a successful answer. The body is valid
// until the next call. The argument fields is a JSON object.
func (l *link) call(ctx context.Context, code int, fields []byte, body ...[]byte) ([]byte, error) {
	return l.send(ctx, code, 0, fields, body)
}

// oneWay is the flag of a request that gets no response.
const oneWay = 2

func (l *link) sendOneWay(ctx context.Context, code int, fields []byte, body ...[]byte) error {
	_, err := l.send(ctx, code, oneWay, fields, body)
	return err
}

func (l *link) send(ctx context.Context, code, flag int, fields []byte, body [][]byte) ([]byte, error) {
	deadline := time.Now().Add(l.timeout)
	if l.nc == nil {
		if err := l.connect(ctx, deadline); err != nil {
			return nil, err
		}
	}
	l.opaque++
	l.buf = fmt.Appendf(append(l.buf[:0], make([]byte, 8)...),
		`{"code":%d,"extFields":%s,"flag":%d,"language":"JAVA",`+
			`"opaque":%d,"serializeTypeCurrentRPC":"JSON","version":515}`,
		code, fields, flag, l.opaque)
	total := len(l.buf) - 4
	for _, part := range body {
		total += len(part)
	}
	binary.BigEndian.PutUint32(l.buf, uint32(total))
	binary.BigEndian.PutUint32(l.buf[4:], uint32(len(l.buf)-8))
	header, response, err := l.exchange(append(net.Buffers{l.buf}, body...), flag, deadline)
	if err != nil {
		if ctx.Err() == nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			l.closed++
		}
		l.disconnect()
		return nil, err
	}
	if flag != oneWay && !bytes.Contains(header, []byte(`"code":0,`)) {
		return nil, refusal(header)
	}
	return response, nil
}

// refusal is the header of a response that is not a success.
type refusal string

func (r refusal) Error() string { return string(r) }

// isNoRoute reports whether err is the response for a topic that does not exist.
func isNoRoute(err error) bool {
	r, _ := errors.AsType[refusal](err)
	return strings.Contains(string(r), fmt.Sprintf(`"code":%d,`, rocketmq.TopicNotExist))
}

func (l *link) exchange(request net.Buffers, flag int, deadline time.Time) (header, body []byte, err error) {
	if err := l.nc.SetDeadline(deadline); err != nil {
		return nil, nil, err
	}
	if _, err := request.WriteTo(l.nc); err != nil || flag == oneWay {
		return nil, nil, err
	}
	got, err := io.ReadAtLeast(l.nc, l.buf[:cap(l.buf)], 8)
	if err != nil {
		return nil, nil, err
	}
	end, headerEnd := 4+int(binary.BigEndian.Uint32(l.buf)), 8+int(binary.BigEndian.Uint32(l.buf[4:]))
	if got > end || headerEnd > end {
		return nil, nil, fmt.Errorf("not a single frame with a JSON header: % x", l.buf[:8])
	}
	l.buf = slices.Grow(l.buf[:got], end-got)[:end]
	_, err = io.ReadFull(l.nc, l.buf[got:])
	return l.buf[8:headerEnd], l.buf[headerEnd:], err
}

func (l *link) route(ctx context.Context, topic string) ([]byte, error) {
	return l.call(ctx, rocketmq.CodeRoute, []byte(`{"topic":"`+topic+`"}`))
}

// awaitClose waits until the given time. It returns true earlier if the server closes the connection.
func (l *link) awaitClose(ctx context.Context, until time.Time) bool {
	if l.nc == nil {
		sleepUntil(ctx, until)
		return false
	}
	_ = l.nc.SetReadDeadline(until) // if this fails, so does Read
	if _, err := l.nc.Read(l.buf[:1]); errors.Is(err, os.ErrDeadlineExceeded) || ctx.Err() != nil {
		return false
	}
	l.closed++
	l.disconnect()
	return true
}

// idle waits until the given time, and notices if the server closes the connection. It returns false if ctx has ended.
func (l *link) idle(ctx context.Context, until time.Time) bool {
	l.awaitClose(ctx, until)
	return sleepUntil(ctx, until)
}

// sleepUntil waits until the given time. It returns false if ctx has ended.
func sleepUntil(ctx context.Context, until time.Time) bool {
	if d := time.Until(until); d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

// isOwnFault reports whether a request failed because the load generator lacks descriptors or addresses.
func isOwnFault(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) ||
		errors.Is(err, syscall.EADDRNOTAVAIL) || errors.Is(err, syscall.EADDRINUSE)
}
