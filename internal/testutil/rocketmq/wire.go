package rocketmq

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"
)

// Request codes of RocketMQ that a name server answers.
const (
	CodePutKV            = 100
	CodeGetKV            = 101
	CodeDeleteKV         = 102
	CodeRegisterBroker   = 103
	CodeUnregister       = 104
	CodeQueryDataVersion = 322
	CodeRoute            = 105
	CodeClusterInfo      = 106
	CodeWipeWrite        = 205 // removes the write permission from all queues of a broker
	CodeAllTopics        = 206
	CodeDeleteTopic      = 216
	CodeRegisterTopic    = 217
	CodeKVList           = 219
	CodeUpdateConfig     = 318
	CodeGetConfig        = 319
	CodeAddWrite         = 327 // gives all queues of a broker their write permission back
	CodeMemberGroup      = 901
	CodeBrokerHeartbeat  = 904
)

// Request codes of RocketMQ that a broker answers.
const (
	CodeUpdateTopic  = 17
	CodeUpdateBroker = 25 // changes settings of the broker
	CodeMaxOffset    = 30
	CodeTopicConfig  = 351
)

// Request codes of RocketMQ for a broker container, which is one Java process that runs several brokers. The requests
// start or stop one of these brokers.
const (
	CodeAddBroker    = 902
	CodeRemoveBroker = 903
)

// Response codes of RocketMQ.
const (
	Success       = 0
	SystemError   = 1
	NotSupported  = 3
	NoPermission  = 16
	TopicNotExist = 17
	QueryNotFound = 22
	GoAway        = 1500 // the server is stopping, so the client should use another one
)

// maxFrame is the size limit for a request or a response in RocketMQ, in bytes.
const maxFrame = 16 << 20

// ErrBroken is returned by [Conn.Call] if the connection closes before the response arrives, or was already closed
// before the call.
var ErrBroken = errors.New("connection closed")

// Frame is a request or a response of RocketMQ's remoting protocol, with a JSON header.
type Frame struct {
	Code     int               `json:"code"`
	Language string            `json:"language"`
	Version  int               `json:"version"`
	Opaque   int32             `json:"opaque"`
	Flag     int               `json:"flag"`
	Remark   string            `json:"remark,omitempty"`
	Fields   map[string]string `json:"extFields,omitempty"`
	Body     []byte            `json:"-"`
}

// Encode returns the bytes to send, which begin with the length of the frame.
func (f *Frame) Encode() []byte {
	header, err := json.Marshal(f)
	if err != nil {
		panic(fmt.Sprintf("encode a frame: %v", err)) // encoding cannot fail, because the header contains only strings and numbers
	}
	out := make([]byte, 8, 8+len(header)+len(f.Body))
	binary.BigEndian.PutUint32(out, uint32(4+len(header)+len(f.Body)))
	binary.BigEndian.PutUint32(out[4:], uint32(len(header)))
	return append(append(out, header...), f.Body...)
}

// ReadFrame reads one request or response. It does not support binary headers.
func ReadFrame(r io.Reader) (*Frame, error) {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	total, header := binary.BigEndian.Uint32(head[:]), binary.BigEndian.Uint32(head[4:])
	if header>>24 != 0 || total > maxFrame || total < 4+header {
		return nil, fmt.Errorf("not a frame with a JSON header: % x", head)
	}
	rest := make([]byte, total-4)
	if _, err := io.ReadFull(r, rest); err != nil {
		return nil, err
	}
	f := &Frame{}
	if err := json.Unmarshal(rest[:header], f); err != nil {
		return nil, fmt.Errorf("header %q: %w", rest[:header], err)
	}
	f.Body = rest[header:]
	return f, nil
}

// Conn is a connection to a RocketMQ server. It can have several calls in progress.
type Conn struct {
	nc net.Conn

	mu        sync.Mutex // this mutex guards the fields below and the order of writes to the connection
	opaque    int32
	pending   map[int32]chan *Frame // response channels of the calls in progress, by request number; closed when the connection closes
	ended     bool
	responses bool // see SetResponding

	done chan struct{} // this channel is closed when the connection is closed
}

// Dial opens a connection to a RocketMQ server.
func Dial(ctx context.Context, addr string) (*Conn, error) { return dial(ctx, net.Dialer{}, addr) }

// DialFrom opens a connection from a given IP address of this machine. On Linux, this can be any address in 127.0.0.0/8.
func DialFrom(ctx context.Context, host, addr string) (*Conn, error) {
	return dial(ctx, net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(host)}}, addr)
}

func dial(ctx context.Context, d net.Dialer, addr string) (*Conn, error) {
	nc, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	c := &Conn{nc: nc, pending: map[int32]chan *Frame{}, done: make(chan struct{})}
	go c.read()
	return c, nil
}

func (c *Conn) read() {
	defer close(c.done)
	r := bufio.NewReader(c.nc)
	for {
		f, err := ReadFrame(r)
		c.mu.Lock()
		if err != nil {
			c.ended = true
			for _, ch := range c.pending {
				close(ch)
			}
			clear(c.pending)
			c.mu.Unlock()
			return
		}
		if ch := c.pending[f.Opaque]; ch != nil && f.Flag&1 == 1 {
			delete(c.pending, f.Opaque)
			ch <- f
		}
		if c.responses && f.Flag == 0 { // a request that expects a response
			_ = c.write(&Frame{Code: NotSupported, Language: "JAVA", Opaque: f.Opaque, Flag: 1}) // after an error, the next read fails, too
		}
		c.mu.Unlock()
	}
}

// SetResponding chooses whether requests of the server get the response "not supported", as from a real broker. A new
// connection ignores them.
func (c *Conn) SetResponding(on bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.responses = on
}

// write sends a frame. The caller must hold c.mu.
func (c *Conn) write(f *Frame) error {
	_ = c.nc.SetWriteDeadline(time.Now().Add(10 * time.Second))
	_, err := c.nc.Write(f.Encode())
	return err
}

// Call sends a request and waits for the response. It sets the field Opaque, which identifies the
// request.
func (c *Conn) Call(ctx context.Context, f *Frame) (*Frame, error) {
	ch, err := c.send(f)
	if err != nil {
		return nil, err
	}
	select {
	case response, ok := <-ch:
		if !ok {
			return nil, fmt.Errorf("call %d at %s: %w", f.Code, c.nc.RemoteAddr(), ErrBroken)
		}
		return response, nil
	case <-ctx.Done():
		c.mu.Lock()
		delete(c.pending, f.Opaque)
		c.mu.Unlock()
		return nil, fmt.Errorf("call %d at %s: %w", f.Code, c.nc.RemoteAddr(), ctx.Err())
	}
}

func (c *Conn) send(f *Frame) (chan *Frame, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return nil, fmt.Errorf("call %d at %s: %w", f.Code, c.nc.RemoteAddr(), ErrBroken)
	}
	c.opaque++
	f.Opaque = c.opaque
	if f.Language == "" {
		f.Language = "JAVA"
	}
	ch := make(chan *Frame, 1)
	c.pending[f.Opaque] = ch
	if err := c.write(f); err != nil {
		delete(c.pending, f.Opaque)
		return nil, fmt.Errorf("call %d at %s: %w: %w", f.Code, c.nc.RemoteAddr(), ErrBroken, err)
	}
	return ch, nil
}

// Server returns the address of the server.
func (c *Conn) Server() string { return c.nc.RemoteAddr().String() }

// Done returns a channel that is closed when the connection is closed.
func (c *Conn) Done() <-chan struct{} { return c.done }

// Close closes the connection.
func (c *Conn) Close() {
	c.nc.Close()
	<-c.done
}

// Query opens a connection, sends a single request, and returns the response.
func Query(ctx context.Context, addr string, f *Frame) (*Frame, error) {
	c, err := Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Call(ctx, f)
}

// ErrorOf returns an error if a request got no response, or a response with an error code. The arguments are the two
// results of [Conn.Call] or [Query].
func ErrorOf(response *Frame, err error) error {
	if err == nil && response.Code != Success {
		err = fmt.Errorf("code %d: %s", response.Code, response.Remark)
	}
	return err
}
