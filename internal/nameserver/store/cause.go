package store

import (
	"context"
	"strings"

	"namesrv/fsm/history"
	"namesrv/remoting"
	"namesrv/remoting/protocol"
)

// SenderOf returns the [Request.Cause] for a request of the client port. It formats the cause only on demand, because
// most registrations write nothing.
func SenderOf(c *remoting.Conn, req *protocol.Command) func() history.Cause {
	// The function must not refer to req, which can take megabytes: the timer of a cancelled context can keep the values
	// of the context in memory until its deadline.
	language, version := req.Language, req.Version
	return func() history.Cause {
		program := language.String() + " " + protocol.VersionName(int(version))
		return history.Cause{Client: c.RemoteAddr(), Host: c.Host(), Program: strings.TrimSpace(program)}
	}
}

// WithClient returns a context whose request has a client of the HTTP port as its [Request.Cause].
func WithClient(ctx context.Context, addr, program string) context.Context {
	r := requestOf(ctx)
	r.Cause = func() history.Cause {
		return history.Cause{Client: addr, Host: protocol.HostOf(addr), Program: program}
	}
	return &requestContext{ctx, r}
}

// CauseOf returns the client that has sent the current request, for the history of changes.
func CauseOf(ctx context.Context) history.Cause {
	if cause := requestOf(ctx).Cause; cause != nil {
		return cause()
	}
	return history.Cause{}
}
