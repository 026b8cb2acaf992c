package reply

import (
	"context"
	"errors"

	"namesrv/cluster"
	"namesrv/remoting/protocol"
)

// Error texts for the remark of a response. Clients show this text to their users.
const (
	RemarkNotReady = "name server not ready"
	RemarkNoLeader = "no leader can be reached: nothing was changed, try again"
	remarkUnknown  = "leader lost while the change was under way: it may or may not have been made"
	remarkSlow     = "no answer from the group in time"
	RemarkStale    = "this peer was stopped and read the request too late; nothing was done"
	remarkHuge     = "the response is too large (limit 16 MiB)"
	remarkLarge    = "too large: one change may take 4 MiB in the log"
)

// Success is the response to all requests that need only a confirmation. All of them can share it, because the server
// copies a response before it sets its request number and flags.
var Success = protocol.NewResponse(protocol.Success, "")

// Failure returns an error answer with the given text.
func Failure(remark string) *protocol.Command {
	return protocol.NewResponse(protocol.SystemError, remark)
}

// FailureOf returns the error answer to a request that has failed in the Raft cluster, for example because there is no
// leader.
func FailureOf(err error) *protocol.Command {
	switch {
	case errors.Is(err, cluster.ErrNoLeader):
		return Failure(RemarkNoLeader)
	case errors.Is(err, cluster.ErrTooLarge):
		return Failure(remarkLarge)
	case errors.Is(err, cluster.ErrUnknownOutcome):
		return Failure(remarkUnknown)
	case errors.Is(err, context.DeadlineExceeded):
		return Failure(remarkSlow)
	}
	return Failure(err.Error())
}

// WithBody returns a response with the given body. If the body is empty or does not fit into a frame, it returns an
// error answer.
func WithBody(body []byte) *protocol.Command {
	if len(body) == 0 || len(body) > protocol.MaxFrame {
		return Failure(remarkHuge)
	}
	c := protocol.NewResponse(protocol.Success, "")
	c.Body = body
	return c
}

// WithList is like WithBody for a list that an HTTP request can return at any size. The error names that command.
func WithList(body []byte, command string) *protocol.Command {
	c := WithBody(body)
	if c.Code != protocol.Success {
		c.Remark += "; use this command instead: " + command
	}
	return c
}

// WithExtFields adds an empty extFields object to a response. The Apache name server sends this object in the responses to
// some requests, even if the response has no header fields.
func WithExtFields(c *protocol.Command) *protocol.Command {
	c.ExtFields = map[string]string{}
	return c
}

// ToChange returns the response to a request that changes something. The error says why the change was not made, and
// is nil if it was made.
func ToChange(err error) *protocol.Command {
	if err != nil {
		return FailureOf(err)
	}
	return Success
}

// SizeOfList returns about how many bytes a list of texts needs in JSON. The two quotes and the comma of each text are
// included.
func SizeOfList(texts []string) (n int) {
	for _, text := range texts {
		n += len(text) + 3
	}
	return n
}
