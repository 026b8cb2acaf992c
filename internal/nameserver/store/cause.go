package store

import (
	"context"
	"strings"

	"namesrv/fsm/history"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// causeKey is the context key of the client that has sent the current request. The value is a sender for clients of
// the RocketMQ port, and a history.Cause for clients of the HTTP port.
type causeKey struct{}

// sender describes the client that has sent a request to the client port. It must not refer to the request itself, which
// can take megabytes: the timer of a cancelled context can keep the values of the context in memory until its deadline.
type sender struct {
	from     *remoting.Conn
	language protocol.Language
	version  int32
}

// WithSender returns a context for a request of the client port. The history of changes will name its sender.
func WithSender(ctx context.Context, c *remoting.Conn, req *protocol.Command) context.Context {
	return context.WithValue(ctx, causeKey{}, sender{c, req.Language, req.Version})
}

// WithClient returns a context for changes that a client of the HTTP port has requested. The history of changes will
// name this client.
func WithClient(ctx context.Context, addr, program string) context.Context {
	return context.WithValue(ctx, causeKey{}, history.Cause{Client: addr, Host: protocol.HostOf(addr), Program: program})
}

// CauseOf returns the client that has sent the current request, for the history of changes.
func CauseOf(ctx context.Context) history.Cause {
	switch cause := ctx.Value(causeKey{}).(type) {
	case sender:
		program := cause.language.String() + " " + protocol.VersionName(int(cause.version))
		return history.Cause{Client: cause.from.RemoteAddr(), Host: cause.from.Host(), Program: strings.TrimSpace(program)}
	case history.Cause:
		return cause
	}
	return history.Cause{}
}
