package transport

import (
	"errors"
	"io"
	"net"
	"time"

	"namesrv/cluster/clusterpb"
	"namesrv/internal/util/rawconn"
	"namesrv/internal/util/wait"
)

// maxUntrusted limits the number of incoming connections that are not known to come from a member, for example because
// their handshake has not ended yet. Without a limit, anyone who reaches the peer port could use up all file
// descriptors.
const maxUntrusted = 32

// acceptPause is the time between a failed attempt to accept a connection and the next one.
const acceptPause = 100 * time.Millisecond

// accept takes connections until the listener is closed.
func (n *Network) accept() {
	for {
		c, err := n.cfg.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			n.log.Warn("failed to accept a connection on the peer port", "error", err)
			if !wait.Sleep(n.ctx, acceptPause) {
				return
			}
			continue
		}
		t, err := n.track(rawconn.Conn(c))
		if err != nil {
			return
		}
		n.conns.limitUntrusted(t)
		n.serving.Go(func() { n.open(t) })
	}
}

// open does the handshake on an incoming connection. Then it hands the connection over to Raft, or answers the requests
// that arrive on it. The first byte of the connection says which of the two the sender wants.
func (n *Network) open(t *trackedConn) {
	c, err := n.acceptTLS(t)
	if err != nil {
		explainMismatch(c, err)
		n.refuse(c, err, isUntrusted(err))
		return
	}
	sender, err := n.welcome(c)
	if err != nil {
		explainMismatch(c, err)
		n.refuse(c, err, errors.Is(err, ErrPeerUsesTLS))
		return
	}
	if sender.trusted {
		n.conns.markTrusted(t, sender)
	}
	if sender.kind == connRequests {
		n.serve(c, sender)
		c.Close()
		return
	}
	n.conns.markRaft(t, sender.member)
	select {
	case n.raft <- &raftConn{Conn: c, onClose: func() { n.cfg.Local.Disconnected(sender.member) }}:
	case <-n.ctx.Done():
		c.Close()
	}
}

// raftConn is an incoming connection for Raft's messages. It calls onClose when Raft closes it.
type raftConn struct {
	net.Conn
	onClose func()
}

// Close implements net.Conn.
func (c *raftConn) Close() error {
	err := c.Conn.Close()
	c.onClose()
	return err
}

// acceptTLS does the TLS handshake on an incoming connection, if this peer uses TLS.
func (n *Network) acceptTLS(t *trackedConn) (net.Conn, error) {
	if n.cfg.TLS == nil {
		return t, nil
	}
	startDeadline := func() { _ = t.SetDeadline(time.Now().Add(handshakeTimeout)) }
	startDeadline()
	begin := make([]byte, 1)
	if _, err := io.ReadFull(t.Conn, begin); err != nil {
		return t, err
	}
	t.peeked = begin
	if n.cfg.TLSOptional && begin[0] != tlsRecord {
		return t, nil
	}
	if isPlainPeer := begin[0] == connRaft || begin[0] == connRequests; isPlainPeer {
		return t, errNoTLS
	}
	c, err := n.handshakes.Server(n.ctx, t, n.cfg.TLS, startDeadline)
	if err != nil {
		return t, err
	}
	return c, nil
}

// explainMismatch responds in plain text if only one end uses TLS. A connection that just closes would look like the
// work of a firewall. It then waits for the caller to close, because unread data would reset the connection.
func explainMismatch(c net.Conn, err error) {
	needsTLS := errors.Is(err, errNoTLS)
	if !needsTLS && !errors.Is(err, ErrPeerUsesTLS) {
		return
	}
	_ = c.SetDeadline(time.Now().Add(handshakeTimeout))
	if writeMessage(c, nil, &clusterpb.HelloReply{Error: err.Error(), NeedsTls: needsTLS}) == nil {
		_, _ = io.CopyN(io.Discard, c, maxHello)
	}
}

// refuse closes an incoming connection. If the caller wants it, this method also logs a warning, but at most once a
// minute, because anyone can connect as often as they like.
func (n *Network) refuse(c net.Conn, err error, warn bool) {
	if warn {
		n.warn("refused",
			"refused a connection to the peer port: the caller has a different secret or certificate, or is not a peer",
			err, "remote", c.RemoteAddr())
	} else {
		n.log.Debug("refused a connection to the peer port", "remote", c.RemoteAddr(), "error", err)
	}
	c.Close()
}
