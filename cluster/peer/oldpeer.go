package peer

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"syscall"

	"google.golang.org/protobuf/proto"

	"namesrv/cluster/clusterpb"
	"namesrv/internal/tlslimit"
)

// Releases of format 1 put a length of four bytes before a handshake message, and later releases a varint. This file
// recognizes such a peer, so that the operator learns why it does not connect. Both formats have the same field
// numbers for the version and the member IDs.

// warnOfOldPeer logs at most once a minute that a peer of format 1 was found.
func (n *Network) warnOfOldPeer(addr string) {
	n.warn("old peer", "a peer of an earlier release cannot connect", ErrOldPeer, "remote", addr)
}

// isFormat1Hello reports whether r continues with a Hello of format 1. The caller has read the first byte of its
// length, which is 0 and therefore looks like an empty message.
func isFormat1Hello(r io.Reader) bool {
	var hello clusterpb.Hello
	return readFormat1(r, 3, &hello) && hello.Version == 1 && hello.From != ""
}

// wasClosed reports whether the other end closed the connection, as a peer of format 1 does after our Hello.
func wasClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
}

// answersFormat1 reports whether the server at addr answers a Hello of format 1 in that format. The Hello has no
// version, so the old peer refuses it and changes nothing.
func answersFormat1(ctx context.Context, conf *tls.Config, addr string) bool {
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return false
	}
	defer raw.Close()
	defer context.AfterFunc(ctx, func() { raw.Close() })()
	c := raw
	if conf != nil {
		if c, err = tlslimit.Client(ctx, raw, forHost(conf, addr)); err != nil {
			return false
		}
	}
	if _, err := c.Write([]byte{connRequests, 0, 0, 0, 0}); err != nil {
		return false
	}
	var reply clusterpb.HelloReply
	return readFormat1(c, 4, &reply) && reply.Version == 1 && reply.Member != "" && reply.Error != ""
}

// readFormat1 reads the last lengthBytes bytes of a length, and then the message. It reports whether both were valid.
func readFormat1(r io.Reader, lengthBytes int, m proto.Message) bool {
	var length [4]byte
	if _, err := io.ReadFull(r, length[4-lengthBytes:]); err != nil {
		return false
	}
	size := binary.BigEndian.Uint32(length[:])
	if size > maxHello {
		return false
	}
	data := make([]byte, size)
	_, err := io.ReadFull(r, data)
	return err == nil && proto.Unmarshal(data, m) == nil
}
