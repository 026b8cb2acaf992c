package nameserver

import (
	"context"
	"errors"

	"namesrv/cluster"
	"namesrv/remoting/protocol"
)

// Error texts for the remark of an answer. Clients show this text to their users.
const (
	remarkNotReady = "name server not ready"
	remarkNoLeader = "no leader can be reached: nothing was changed, try again"
	remarkUnknown  = "leader lost while the change was under way: it may or may not have been made"
	remarkSlow     = "no answer from the group in time"
	remarkStale    = "this peer was stopped and read the request too late; nothing was done"
	remarkHuge     = "the answer is too large"
	remarkLarge    = "too large: one change may take 4 MiB in the log"
)

// maxEcho is the maximum number of bytes that an answer or a log line repeats from a name in a request. Such a name can
// have megabytes.
const maxEcho = 256

// success is the answer to all requests that need only a confirmation. All of them can share it, because the server
// copies an answer before it sets its request number and flags.
var success = protocol.NewResponse(protocol.Success, "")

func failure(remark string) *protocol.Command {
	return protocol.NewResponse(protocol.SystemError, remark)
}

// failureOf returns the error answer to a request that has failed in the Raft cluster, for example because there is no
// leader.
func failureOf(err error) *protocol.Command {
	switch {
	case errors.Is(err, cluster.ErrNoLeader):
		return failure(remarkNoLeader)
	case errors.Is(err, cluster.ErrTooLarge):
		return failure(remarkLarge)
	case errors.Is(err, cluster.ErrUnknownOutcome):
		return failure(remarkUnknown)
	case errors.Is(err, context.DeadlineExceeded):
		return failure(remarkSlow)
	}
	return failure(err.Error())
}

// readErrorAnswer returns the error answer to a read that failed because the replicated tables may be outdated.
func readErrorAnswer(err error) *protocol.Command {
	switch {
	case errors.Is(err, errOldKV):
		return failure(remarkNotReady + ": " + errOldKV.Error())
	case errors.Is(err, cluster.ErrNoLeader):
		return failure(remarkNotReady + ": no leader can be reached")
	}
	return failureOf(err)
}

// withBody returns an answer with the given body. If the body is empty or does not fit into a frame, it returns an
// error answer.
func withBody(body []byte) *protocol.Command {
	if len(body) == 0 || len(body) > protocol.MaxFrame {
		return failure(remarkHuge)
	}
	c := protocol.NewResponse(protocol.Success, "")
	c.Body = body
	return c
}

// withExtFields adds an empty extFields object to an answer. The Apache name server sends this object in the answers to
// some requests, even if the answer has no header fields.
func withExtFields(c *protocol.Command) *protocol.Command {
	c.ExtFields = map[string]string{}
	return c
}

// answerChange returns the answer to a request that changes something. The error says why the change was not made, and
// is nil if it was made.
func answerChange(err error) *protocol.Command {
	if err != nil {
		return failureOf(err)
	}
	return success
}

// textOf returns a header field for use in an error text. A missing field gives "null", as on the Apache name server.
func textOf(req *protocol.Command, name string) string {
	if v, ok := req.Field(name); ok {
		return v
	}
	return "null"
}
