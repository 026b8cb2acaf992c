package clientcheck

import (
	"context"
	"errors"
	"net"
	"os"

	"namesrv/internal/toolkit/diagnose/findings"
	"namesrv/internal/util/hostport"
)

// connectionFailure explains a request that got no response.
type connectionFailure struct {
	text         string // follows the name of the receiver
	advice       string // if the cause is the same for brokers and name servers
	serverAdvice string // otherwise, for a name server
}

const floatingAdvice = "\nIf this is a floating IP or a load balancer, run this check with each host's own address. " +
	"If those that run pass, the address has not moved: check keepalived's log or the balancer's health checks." +
	"\nIf keepalived's checks fail on every host, check their URL, and with SELinux run: " +
	"setsebool -P keepalived_connect_any 1"

func (c *checker) classify(addr string, err error) connectionFailure {
	parsed, _ := hostport.Parse(addr)
	defect := findings.AddressDefect(addr)
	dial, isNetwork := errors.AsType[*net.OpError](err)
	lookup, isLookup := errors.AsType[*net.DNSError](err)
	isTimeout := errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
	isUnreachable := isNetwork && dial.Op == "dial"
	switch {
	case defect != "":
		return connectionFailure{text: "has an invalid address, which " + defect,
			advice: "Write only the IP address or host name. For a broker, correct brokerIP1 and restart it."}
	case isLookup:
		return connectionFailure{text: "cannot be resolved: " + lookup.Err,
			advice: "Check the host name, which for a broker is its brokerIP1, and this machine's DNS configuration."}
	case isTimeout && parsed.Loopback():
		return connectionFailure{text: "does not respond",
			advice: "The process at this port of this machine hangs, or it is not a RocketMQ client port."}
	case isTimeout:
		return connectionFailure{text: "does not respond",
			serverAdvice: "A firewall drops the packets to this port, or the host is down or hangs. " +
				"Allow the port from this machine, and check that it is the client port, usually 9876." + floatingAdvice}
	case isUnreachable && parsed.Loopback():
		return connectionFailure{text: "cannot be reached: " + dial.Err.Error(),
			serverAdvice: "Nothing listens at this port of this machine or container. Start the server, or correct the address."}
	case isUnreachable:
		return connectionFailure{text: "cannot be reached: " + dial.Err.Error(),
			serverAdvice: "The server is stopped or listens on another address, or a firewall rejects this port." + floatingAdvice}
	case c.UsesTLS:
		return connectionFailure{text: "fails over TLS: " + innermost(err).Error(),
			advice: "Check that it has TLS enabled, that --tls-ca has its CA, and whether it requires --tls-cert."}
	}
	return connectionFailure{text: "closes the connection: " + innermost(err).Error(),
		advice: "It may require TLS (see --tls), a proxy may have no server behind it, or this is not a RocketMQ port."}
}

func innermost(err error) error {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err
}
