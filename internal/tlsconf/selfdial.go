package tlsconf

import (
	"context"
	"crypto/tls"
	"errors"
	"net"

	"namesrv/internal/util/sysio"
	"namesrv/remoting/handshake"
	"namesrv/server/config"
)

var errNeedsCertificate = errors.New("the client port requires a certificate")

// SelfDial returns the function with which a server connects to its own client port. If that port requires a client
// certificate, the function only tests that the address accepts connections, and then fails. A failed handshake would be
// reported as a refused client.
func SelfDial(cfg *config.Config, mode handshake.Mode) (func(context.Context, string) (net.Conn, error), error) {
	if mode != handshake.Enforcing {
		return sysio.OrKernel(cfg.Network).Dial, nil
	}
	values, err := loadTLSSettings(cfg)
	if err != nil {
		return nil, err
	}
	if auth := values.clientAuth(); auth == tls.RequireAnyClientCert || auth == tls.RequireAndVerifyClientCert {
		return func(ctx context.Context, addr string) (net.Conn, error) {
			c, err := sysio.OrKernel(cfg.Network).Dial(ctx, addr)
			if err != nil {
				return nil, err
			}
			return nil, errors.Join(errNeedsCertificate, c.Close())
		}, nil
	}
	limits, err := values.limits()
	if err != nil {
		return nil, err
	}
	return handshake.NewDialer(handshake.ClientTLS{Network: cfg.Network, Limits: limits}, cfg.Logger.Named("tls"))
}
