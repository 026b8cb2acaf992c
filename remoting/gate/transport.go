package gate

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"net"
	"sync"
	"sync/atomic"
)

const (
	recordHeader = 5        // size of the header of a TLS record in bytes; the last two contain the length of the rest
	maxPlaintext = 16 << 10 // maximum number of data bytes in a TLS record
	inputBuffer  = 1 << 10  // size of transport.in in bytes; a usual request then needs only one system call
)

// maxWithoutData limits how many bytes the other end may send over TLS without any application data among them. It is
// the size of the largest TLS record, because a record can be decrypted only when all of it has arrived. This is also
// enough for one end's part of the TLS handshake, which has less than 10 KiB with certificates.
//
// Package crypto/tls keeps incomplete handshake messages of up to 256 KiB in memory, even after the handshake. Without
// this limit, a few thousand connections with such messages would use up the memory of the server.
const maxWithoutData = recordHeader + 18<<10

// maxUnsentReplies limits the bytes with which crypto/tls has answered handshake messages, and which wait for the next write.
// Normal clients request such an answer, a KeyUpdate of 27 bytes, only after gigabytes.
const maxUnsentReplies = 1 << 10

// outputBuffer has room for the records with maxPlaintext bytes of data.
type outputBuffer [maxWithoutData]byte

var outputBuffers = sync.Pool{New: func() any { return new(outputBuffer) }}

// transport is the connection below a tlsConn. Package crypto/tls reads and writes its encrypted records here.
type transport struct {
	net.Conn
	limit       int          // maximum of withoutData
	yield       func() error // if not nil, called after reading from the network, so that a flood of handshakes cannot occupy all CPUs
	established atomic.Bool  // the handshake has succeeded

	in           *bufio.Reader
	leftInRecord int // bytes of the present record that Read has not returned yet
	withoutData  int // bytes that Read has returned since tlsConn.Read last returned data

	tlsMu sync.Mutex // this mutex is held by the goroutine that runs in crypto/tls, and guards the field below
	out   []byte     // records that are not sent yet
}

// Read returns encrypted bytes, and ErrTLSMessage if too many of them contained no application data. It stops
// at the end of each record. Otherwise, crypto/tls would read ahead, and these bytes would not be counted.
//
// The caller must hold tlsMu. Read releases it while it waits for the network.
func (t *transport) Read(b []byte) (int, error) {
	allowed := t.limit - t.withoutData
	if allowed == 0 || len(t.out) > maxUnsentReplies {
		return 0, ErrTLSMessage
	}
	t.tlsMu.Unlock()
	defer t.tlsMu.Lock()
	usesNetwork := t.in.Buffered() == 0
	if t.leftInRecord == 0 {
		usesNetwork = t.in.Buffered() < recordHeader
		header, err := t.in.Peek(recordHeader)
		if err != nil {
			return 0, err
		}
		t.leftInRecord = recordHeader + int(binary.BigEndian.Uint16(header[3:]))
	}
	n, err := t.in.Read(b[:min(len(b), allowed, t.leftInRecord)])
	t.leftInRecord -= n
	t.withoutData += n
	if err == nil && usesNetwork && t.yield != nil {
		if err := t.yield(); err != nil {
			return 0, err
		}
	}
	return n, err
}

// Write sends records of the handshake at once. Later ones wait for the method send.
func (t *transport) Write(b []byte) (int, error) {
	if !t.established.Load() {
		return t.Conn.Write(b)
	}
	t.out = append(t.out, b...)
	return len(b), nil
}

// send calls encrypt while it holds tlsMu. Then it sends all waiting records, without that lock.
func (t *transport) send(encrypt func() error) error {
	buffer := outputBuffers.Get().(*outputBuffer)
	defer outputBuffers.Put(buffer)
	t.tlsMu.Lock()
	t.out = append(buffer[:0], t.out...)
	err := encrypt()
	records := t.out
	t.out = nil
	t.tlsMu.Unlock()
	if len(records) == 0 {
		return err
	}
	_, sendErr := t.Conn.Write(records)
	return cmp.Or(err, sendErr)
}

// NetConn returns the underlying connection, like the method of tls.Conn.
func (t *transport) NetConn() net.Conn { return t.Conn }
