package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"

	"namesrv/internal/util/sysio"
)

var (
	// ErrNotSent is returned for a request that has certainly not reached the other peer.
	ErrNotSent = errors.New("not sent")
	// ErrClosed is returned after Network.Stop was called.
	ErrClosed = errors.New("connections to peers are closed")
	// ErrNoPeer is returned if the server at an address is no peer.
	ErrNoPeer = errors.New("no namesrv peer responded at this address")
	// ErrPeerUsesTLS is returned if another peer connects with TLS or requires it, and this one does not use it.
	ErrPeerUsesTLS = errors.New("the other peer uses TLS and this one does not")
	// ErrOtherProcess is returned by Network.FindProcess.
	ErrOtherProcess = errors.New("another peer responds")
	// ErrConnectionLost is returned if a connection ended before the response arrived. The next call
	// opens a new connection.
	ErrConnectionLost = errors.New("connection to peer lost")
	// ErrOtherHistory is returned if two members have committed different log entries. They then exchange nothing.
	ErrOtherHistory = errors.New("the two peers have committed different log entries, " +
		"possibly because volumes were restored from a backup")

	errRefused = errors.New("peer refused the connection")
	errNoTLS   = errors.New("this peer requires TLS, with a secret or a certificate")
	errHTTP    = errors.New("it is an HTTP port, not a peer port")
)

// UntrustedError is returned if two peers do not accept each other's secret or certificate. They cannot connect until
// somebody changes the settings of one of them.
type UntrustedError struct {
	Address string // HOST:PORT of the peer that was dialled
	Err     error
}

func (e *UntrustedError) Error() string {
	switch {
	case lacksTLS(e.Err):
		return fmt.Sprintf("peer %s does not use TLS, so it has no secret or certificate", e.Address)
	case errors.Is(e.Err, ErrPeerUsesTLS):
		return fmt.Sprintf("peer %s requires a secret or certificate, but this peer has none", e.Address)
	case isAlert(e.Err):
		return fmt.Sprintf("peer %s does not accept this peer's secret or certificate (%v)", e.Address, e.Err)
	}
	return fmt.Sprintf("peer %s failed authentication: %v", e.Address, e.Err)
}

func (e *UntrustedError) Unwrap() error { return e.Err }

// isAlert reports whether the other end refused the connection with a TLS alert. With TLS 1.3, the dialling end gets
// this alert only with its first read after the TLS handshake.
func isAlert(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error"
}

// lacksTLS reports whether a TLS handshake got a response that is not TLS.
func lacksTLS(err error) bool {
	_, ok := errors.AsType[tls.RecordHeaderError](err)
	return ok
}

// isHTTP reports whether a TLS handshake got a plain HTTP response.
func isHTTP(err error) bool {
	record, ok := errors.AsType[tls.RecordHeaderError](err)
	return ok && string(record.RecordHeader[:]) == "HTTP/"
}

// isUntrusted reports whether a TLS handshake failed because one end did not accept what the other one had sent, such
// as its certificate. It returns false if the connection ended or was too slow.
func isUntrusted(err error) bool {
	if err == nil {
		return false
	}
	for _, other := range []error{
		io.EOF, io.ErrUnexpectedEOF, net.ErrClosed, sysio.ECONNRESET, sysio.EPIPE, sysio.ECONNREFUSED,
		os.ErrDeadlineExceeded, context.DeadlineExceeded, context.Canceled,
	} {
		if errors.Is(err, other) {
			return false
		}
	}
	return true
}

// IsUnresolved reports whether the host name of a peer could not be resolved.
func IsUnresolved(err error) bool {
	var dns *net.DNSError
	return errors.As(err, &dns)
}

// IsSilent reports whether nothing has answered at an address, as before the start of a peer or of its host.
func IsSilent(err error) bool {
	return slices.ContainsFunc([]error{
		sysio.ECONNREFUSED, sysio.EHOSTUNREACH, sysio.EHOSTDOWN, sysio.ENETUNREACH, sysio.ETIMEDOUT,
		os.ErrDeadlineExceeded, context.DeadlineExceeded,
	}, func(silence error) bool { return errors.Is(err, silence) })
}

// IsRefusal reports whether a peer has responded and refused the handshake, for example because it is another member.
func IsRefusal(err error) bool { return errors.Is(err, errRefused) }
