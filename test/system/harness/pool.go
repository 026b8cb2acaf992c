package harness

import (
	"context"
	"errors"
	"time"

	"namesrv/internal/testutil/rocketmq"
)

// Pool sends requests to several servers. Like a RocketMQ client, it keeps one connection to each server, and
// reconnects after a connection is lost. The zero value is ready to use. Only one goroutine at a time may use a Pool.
type Pool struct {
	Timeout time.Duration // time limit of one request; 0 means 3 s

	conns map[string]*rocketmq.Conn // open connections by server address
}

// Call sends a request to the server at addr.
func (p *Pool) Call(ctx context.Context, addr string, f *rocketmq.Frame) (*rocketmq.Frame, error) {
	timeout := p.Timeout
	if timeout == 0 {
		timeout = tryTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn := p.conns[addr]
	if conn == nil || hasEnded(conn) {
		var err error
		if conn, err = rocketmq.Dial(ctx, addr); err != nil {
			return nil, err
		}
		if p.conns == nil {
			p.conns = map[string]*rocketmq.Conn{}
		}
		p.conns[addr] = conn
	}
	response, err := conn.Call(ctx, f)
	if errors.Is(err, rocketmq.ErrBroken) || err == nil && response.Code == rocketmq.GoAway {
		conn.Close()
		delete(p.conns, addr)
	}
	return response, err
}

// hasEnded reports whether a connection is known to be closed, for example by a server that sends its clients on.
func hasEnded(conn *rocketmq.Conn) bool {
	select {
	case <-conn.Done():
		conn.Close()
		return true
	default:
		return false
	}
}

// Close closes all connections. A name server then removes the brokers that registered over these connections.
func (p *Pool) Close() {
	for _, conn := range p.conns {
		conn.Close()
	}
}
