package handshake

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"net"

	"github.com/pires/go-proxyproto"
)

const (
	maxV1 = 107 // maximum size of a PROXY header of version 1 in bytes, with the line end
	minV2 = 16  // minimum size of a PROXY header of version 2 in bytes: signature, command, address family and length of the rest
	maxV2 = minV2 + 4096

	// Positions of the command and of the address family in a PROXY header of version 2, and the value for an
	// unspecified family.
	v2Command, v2Family, v2Unspecified = 12, 13, 0x00
)

// takeProxyHeader removes a PROXY header from the beginning of the connection, if there is one, and stores its address in
// c.remote. It never waits for more bytes than it needs to recognize and read the header.
func (c *conn) takeProxyHeader() error {
	for {
		size, err := proxyHeaderSize(c.replay)
		switch {
		case err != nil || size == 0:
			return err
		case size <= len(c.replay):
			c.remote, err = proxySource(c.replay[:size])
			c.discard(size)
			return err
		}
		if err := c.peek(len(c.replay) + 1); err != nil {
			return err
		}
	}
}

// proxyHeaderSize returns the size of the PROXY header at the beginning of b, or 0 if there is none. If b is too short
// to find out, the result is greater than len(b).
func proxyHeaderSize(b []byte) (int, error) {
	switch {
	case len(b) == 0:
		return 1, nil
	case mayBeginWith(b, proxyproto.SIGV1):
		return v1Size(b)
	case mayBeginWith(b, proxyproto.SIGV2):
		return v2Size(b)
	}
	return 0, nil
}

// mayBeginWith reports whether b begins with the given prefix, or is itself the first part of the prefix, because the
// missing bytes may still arrive.
func mayBeginWith(b, prefix []byte) bool {
	n := min(len(b), len(prefix))
	return bytes.Equal(b[:n], prefix[:n])
}

func v1Size(b []byte) (int, error) {
	end := bytes.IndexByte(b[:min(len(b), maxV1)], '\n')
	switch {
	case end >= 0:
		return end + 1, nil
	case len(b) >= maxV1:
		return 0, fmt.Errorf("%w: no line ending in the first %d bytes", ErrProxyHeader, maxV1)
	}
	return len(b) + 1, nil
}

func v2Size(b []byte) (int, error) {
	if len(b) < minV2 {
		return minV2, nil
	}
	size := minV2 + int(binary.BigEndian.Uint16(b[minV2-2:]))
	if size > maxV2 {
		return 0, fmt.Errorf("%w: %d bytes exceeds the limit of %d", ErrProxyHeader, size, maxV2)
	}
	return size, nil
}

// proxySource returns the client address in a complete PROXY header. It returns nil if the header contains no TCP
// address of a client, for example because the proxy itself has connected for a health check.
func proxySource(header []byte) (net.Addr, error) {
	if len(header) >= minV2 && header[v2Command] == byte(proxyproto.PROXY) && header[v2Family] == v2Unspecified {
		return nil, nil // package proxyproto refuses such headers, but the Apache name server accepts them
	}
	parsed, err := proxyproto.Read(bufio.NewReader(bytes.NewReader(header)))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrProxyHeader, err)
	}
	source, _, ok := parsed.TCPAddrs()
	if !ok || parsed.Command.IsLocal() {
		return nil, nil
	}
	return source, nil
}
