package latency

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"sync"
	"time"
)

// Relay forwards TCP connections and delays the data in both directions.
type Relay struct {
	listener net.Listener
	target   string
	delayOf  func(first []byte) time.Duration
	wg       sync.WaitGroup
	done     chan struct{}
	closing  sync.Once
}

// Start starts a relay that listens on a free port of 127.0.0.1 and forwards all connections to the address target. The
// delay applies to each direction. The client must send first.
func Start(target string, delay time.Duration) (*Relay, error) {
	return StartSelective(target, func([]byte) time.Duration { return delay })
}

// StartSelective is like [Start], but chooses the delay of each connection by the first data from its client. Several
// goroutines may call delayOf at the same time.
func StartSelective(target string, delayOf func(first []byte) time.Duration) (*Relay, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	r := &Relay{listener: l, target: target, delayOf: delayOf, done: make(chan struct{})}
	r.wg.Go(r.accept)
	return r, nil
}

// Addr returns the address of the relay.
func (r *Relay) Addr() string { return r.listener.Addr().String() }

// Close closes all connections of the relay and refuses new ones. It may be called twice.
func (r *Relay) Close() {
	r.closing.Do(func() {
		close(r.done)
		r.listener.Close()
	})
	r.wg.Wait()
}

func (r *Relay) accept() {
	for {
		from, err := r.listener.Accept()
		if err != nil {
			return
		}
		to, err := net.Dial("tcp", r.target)
		if err != nil {
			from.Close()
			continue
		}
		ended := make(chan struct{}, 2)
		r.wg.Go(func() { r.serve(from, to, ended) })
		r.wg.Go(func() {
			select {
			case <-ended:
			case <-r.done:
			}
			from.Close()
			to.Close()
		})
	}
}

// serve forwards the data of one connection. It sends to ended when a direction has ended.
func (r *Relay) serve(client, server net.Conn, ended chan<- struct{}) {
	defer func() { ended <- struct{}{} }()
	accepted, buffered := time.Now(), bufio.NewReader(client)
	if _, err := buffered.Peek(1); err != nil {
		return
	}
	first, _ := buffered.Peek(buffered.Buffered()) // cannot fail, because the data is in the buffer
	delay := r.delayOf(first)
	// Over a long distance, connecting takes one round trip, so that the first data arrives later. The relay accepts
	// connections immediately, and delays the first data instead.
	connected := accepted.Add(2 * delay)
	r.wg.Go(func() { r.forward(server, client, connected, delay); ended <- struct{}{} })
	r.forward(buffered, server, connected, delay)
}

// piece is a piece of data that the relay has received, but not yet forwarded.
type piece struct {
	due time.Time
	raw []byte
}

// forward copies data in one direction, with the given delay, until one end closes its connection.
func (r *Relay) forward(from io.Reader, to io.Writer, connected time.Time, delay time.Duration) {
	parts := make(chan piece, 1<<10)
	r.wg.Go(func() {
		defer close(parts)
		raw := make([]byte, 32<<10)
		for {
			n, err := from.Read(raw)
			if err != nil {
				return
			}
			sent := time.Now()
			if sent.Before(connected) {
				sent = connected
			}
			parts <- piece{sent.Add(delay), bytes.Clone(raw[:n])}
		}
	})
	for p := range parts {
		time.Sleep(time.Until(p.due))
		_, _ = to.Write(p.raw) // ignore the error: if the receiver has disconnected, the relay closes both connections
	}
}
